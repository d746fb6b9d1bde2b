using HotStuff.PrivateValues;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

public sealed record Deposit(string Name, PrivateValue Value, string? User = null) : ICommand, IUserRequest;
public sealed record Shred(string Name) : ICommand;
public sealed record GetDeposit(string Name) : IQuery<PrivateValue>;

/// <summary>The service of the chain of 0.7.0 with private values. It wrote that chain, so it must not change.</summary>
public sealed class DocumentSafe : TypedStateMachine
{
    private readonly Table<string, PrivateValue> _deposits = new("deposits");
    private readonly PrivateValueTable _values = new();

    public override string StateMachineName => "safe";

    public void Apply(Deposit deposit) => _deposits[deposit.Name] = deposit.Value;

    public void Apply(Shred shred) => _values.Erase(_deposits[shred.Name]);

    public PrivateValue Query(GetDeposit get) => _deposits[get.Name];
}
