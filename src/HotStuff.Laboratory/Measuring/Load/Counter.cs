using HotStuff.Typed;

namespace HotStuff.Laboratory;

/// <summary>The command of <see cref="Counter"/>.</summary>
internal sealed record Add(string Name, long Number) : ICommand<long>;

/// <summary>The service that <c>bench --typed</c> measures: a copy of the one in samples/Counter, which a test keeps equal.</summary>
internal sealed class Counter : TypedStateMachine
{
    private readonly Table<string, long> _sums = new("sums");

    public long Apply(Add add) => _sums[add.Name] = checked(_sums.GetValueOrDefault(add.Name) + add.Number);
}
