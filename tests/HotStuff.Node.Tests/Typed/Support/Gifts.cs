namespace HotStuff.Typed.Tests;

public enum GiftProblem
{
    NoMember,
}

public sealed record Give(string To) : ICommand<string>;

public sealed record PlanCensus : ICommand;

[TimerOnly]
public sealed record Census : ICommand;

public sealed record ListGivers : IQuery<string>;

[Since(2)]
public sealed record ListCensuses : IQuery<string>;

/// <summary>Uses the owners in every place where rules run.</summary>
public sealed class Gifts : TypedStateMachine
{
    private readonly Table<string, int> _received = new("received");
    private readonly Table<string, string> _censuses = new("censuses");

    public override int LatestVersion => 2;

    // One row in a block.
    internal override int StepBytes => 1;

    private string Names => string.Join(' ', ChainOwners.Select(owner => owner.Name));

    public string Apply(Give give)
    {
        var receiver = FindChainOwner(give.To);
        Refuse(receiver is null, GiftProblem.NoMember);
        _received[receiver.Id] = _received.GetValueOrDefault(receiver.Id) + 1;
        return $"from {Caller!.OwnerName} to {receiver.Name}";
    }

    public void Apply(PlanCensus plan) => Schedule(Now, new Census());

    public void Apply(Census census) => _censuses["timer"] = Names;

    public string Query(ListGivers query) => $"{Caller?.OwnerName}: {Names}";

    public string Query(ListCensuses query) => string.Join(", ", _censuses.Select(row => $"{row.Key}: {row.Value}"));

    protected override void Begin(int version)
    {
        _censuses[version == 1 ? "first" : "second"] = ChainOwners.Count > 0 ? Names : throw new InvalidOperationException("no owners");
        foreach (var owner in ChainOwners)
            _received[owner.Id] = 0;
    }

    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
        [_received.ForEachRow((_, _) => _censuses["migration"] = Names)];

    protected override string? WhyDenied(ClientGrant grant, object request) => FindChainOwner(grant.OwnerName) is null ? "no member" : null;

    protected override ChangeFilter ChangeFilterFor(ClientGrant grant) =>
        new(change => change.Is<Give>(out var give) && FindChainOwner(give.To)?.Id == grant.Owner, _ => true);
}
