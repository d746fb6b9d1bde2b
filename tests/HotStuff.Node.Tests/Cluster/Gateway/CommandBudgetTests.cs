using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class CommandBudgetTests
{
    // With its overhead, a batch has this size. The quota is 256 batches, and an allowance 32.
    private const int Size = 64 * 1024;

    private static readonly ClientId Session = new(1);
    private static readonly ReplicaId Peer = new(3);

    private readonly ManualTime _time = new();
    private readonly Accounts _accounts;
    private long _sequence;

    public CommandBudgetTests()
    {
        _accounts = new Accounts(_time) { Gateways = 4 };
        Budget.Ledger = new CommandLedger(256 * Size);
    }

    private CommandBudget Budget => _accounts.Commands;

    [Fact]
    public void A_member_gets_its_quota_and_more_only_as_time_passes()
    {
        Assert.Equal(256, Commit(IsAdmitted, payer: "alpha"));
        Assert.Equal((true, false), (Budget.IsUsedUp("alpha"), Budget.IsUsedUp("beta")));

        _time.Advance(TimeSpan.FromMinutes(15));

        Assert.Equal(64, Commit(IsAdmitted, payer: "alpha"));
    }

    [Fact]
    public void A_gateway_has_only_its_part_in_flight_and_forgets_lost_batches()
    {
        var admitted = Batches().TakeWhile(IsAdmitted).ToList();

        Assert.Equal(64, admitted.Count);
        Assert.False(Budget.IsUsedUp("alpha"));
        Assert.True(IsAdmitted(admitted[0]));
        Assert.False(IsAdmitted(CommandBatch.Create(Session, 1, [new byte[Size]])));
        Pass(TimeSpan.FromMinutes(2));
        Assert.Equal(64, Batches().TakeWhile(IsAdmitted).Count());
    }

    [Fact]
    public void Batches_that_never_run_are_limited_too()
    {
        Assert.Equal(64, Commit(IsAdmitted, payer: null));
        Assert.True(Budget.IsUsedUp("alpha"));

        Pass(TimeSpan.FromHours(1));

        Assert.Equal(32, Commit(IsAdmitted, payer: null));
    }

    [Fact]
    public void A_peer_gains_only_its_allowance_by_hiding_whose_batches_it_forwards()
    {
        Assert.Equal(511 + 32, Commit(IsAccepted, payer: "alpha"));
        Assert.True(_accounts.TryAcceptIntoHistory(new ReplicaId(2), Batches().First()));
    }

    [Fact]
    public void Replays_use_the_allowance_of_their_peer_and_nothing_of_their_member()
    {
        _accounts.Sessions[Session] = new(new Payer("alpha"), Settled: 0) { Ordered = 1000 };

        Assert.Equal(32, Commit(IsAccepted, payer: null));

        _sequence = 1000;
        Assert.Equal(512, Commit(IsAccepted, payer: "alpha"));
    }

    private bool IsAdmitted(CommandBatch batch) => Budget.TryAdmit("alpha", batch);

    private bool IsAccepted(CommandBatch batch) => _accounts.TryAcceptIntoHistory(Peer, batch);

    private IEnumerable<CommandBatch> Batches() =>
        Enumerable.Repeat(new byte[Size - CommandLedger.BlockOverhead - CommandBatch.HeaderSize - 3], 1000)
            .Select(command => CommandBatch.Create(Session, ++_sequence, [command]));

    private int Commit(Func<CommandBatch, bool> admits, string? payer)
    {
        var count = 0;
        foreach (var batch in Batches().TakeWhile(admits))
        {
            if (payer is not null)
                Budget.Ledger = Budget.Ledger!.Charge(payer, Size, _time.GetUtcNow());
            Budget.Settle(batch.Key, payer);
            count++;
        }

        return count;
    }

    private void Pass(TimeSpan time)
    {
        _time.Advance(time);
        Budget.Sweep();
    }
}
