using HotStuff.Typed;

namespace HotStuff.Samples.Tests.AkkaApplication;

public sealed record Reserve(string Order, int Items, string Note = "") : ICommand<int>;
public sealed record GetReserved : IQuery<int>;

public enum WarehouseProblem { NoItems }

/// <summary>Counts reserved items. A test can pause its rule, as a debugger would.</summary>
public sealed class Warehouse(Action? breakpoint = null) : TypedStateMachine
{
    private readonly Table<string, int> _totals = new("totals");
    private readonly Action? _breakpoint = breakpoint;

    public int Apply(Reserve reserve)
    {
        _breakpoint?.Invoke();
        Refuse(reserve.Items < 1, WarehouseProblem.NoItems);
        return _totals["reserved"] = _totals.GetValueOrDefault("reserved") + reserve.Items;
    }

    public int Query(GetReserved _) => _totals.GetValueOrDefault("reserved");
}
