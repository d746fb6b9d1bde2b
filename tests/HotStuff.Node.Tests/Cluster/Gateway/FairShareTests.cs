using System.Net;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>The accounts of four gateways, on a model of a chain whose blocks take as long as their contents cost.</summary>
[Trait("Run", "long")]
public sealed class FairShareTests
{
    private const int Gateways = 4;
    private const int Flood = 1000;

    private readonly ManualTime _time = new();
    private readonly Accounts[] _accounts;
    private double _network;
    private double _slowdown = 1;

    public FairShareTests() => _accounts = [.. Enumerable.Range(0, Gateways).Select(_ => new Accounts(_time) { Gateways = Gateways })];

    [Fact]
    public void A_member_that_is_alone_gets_the_whole_capacity() => Assert.InRange(PartOfTime(new Load("alpha", Flood)), 0.98, 1);

    [Fact]
    public void A_member_that_has_stopped_leaves_its_share_to_the_other()
    {
        PartOfTime(new Load("alpha", Flood), new Load("beta", 1));

        Assert.InRange(PartOfTime(new Load("alpha", Flood)), 0.95, 1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void A_flood_leaves_another_member_half_of_the_time(int inFlight) =>
        Assert.InRange(PartOfTime(new Load("hostile", Flood), new Load("alpha", inFlight)), 0.45, 0.55);

    [Theory]
    [InlineData(1, 4, 0)]
    [InlineData(20, 4, 0)]
    [InlineData(20, 1, 0)]
    [InlineData(20, 4, 0.002)]
    public void One_of_four_owners_gets_a_quarter_through_any_gateways_and_with_any_commands(int inFlight, int gateways, double execution)
    {
        var hostile = new Load("hostile", execution > 0 ? 50 : Flood) { Through = gateways, Execution = execution };

        Assert.InRange(PartOfTime(hostile, new("alpha", inFlight), new("beta", inFlight), new("gamma", inFlight)), 0.2, 0.3);
    }

    [Fact]
    public void A_session_that_could_have_filled_its_batches_pays_for_full_ones() =>
        Assert.InRange(PartOfTime(new Load("alpha", 100), new Load("hostile", Flood) { Backlog = Accounts.MaxBacklog }), 0.8, 0.9);

    [Fact]
    public void An_address_gains_nothing_from_a_separate_session_at_each_gateway() =>
        Assert.InRange(PartOfTime(new Load(Owner: null, Flood), new Load("alpha", 20)), 0.45, 0.55);

    [Fact]
    [Trait("Run", "long")]
    public void Many_light_members_leave_a_heavy_one_a_quarter_of_what_they_do_not_use()
    {
        var light = Enumerable.Range(0, 30).Select(i => new Load($"light {i}", 1) { Ordering = 0 });

        Assert.InRange(PartOfTime([new Load("heavy", Flood), .. light]), 0.2, 0.3);
    }

    [Theory]
    [InlineData(0.02)]
    [InlineData(0.15)]
    public void On_a_wide_network_a_heavy_member_gets_time_in_which_the_chain_only_waits(double view)
    {
        _network = view;

        Assert.InRange(PartOfTime(new("heavy", Flood), new("alpha", 1), new("beta", 1), new("gamma", 1)), 0.3, 0.6);
    }

    [Fact]
    public void A_flood_gets_no_further_capacity_once_it_slows_a_wide_chain_down()
    {
        (_network, _slowdown) = (0.15, 2);

        var part = PartOfTime(new("alpha", 1), new("beta", 1), new("gamma", 1), new("hostile", Flood));

        Assert.InRange(part / (Price.Batch / _network), 0.7, 1.01);
    }

    [Fact]
    public void Only_the_fastest_own_block_counts_as_waiting_and_none_if_the_chain_does_not_wait_for_this_replica()
    {
        var network = new NetworkWait(_time);
        Assert.Equal(0, network.PartOfTime(blocksPerSecond: 5));

        CommitOwnBlock(network, viewSeconds: 0.105);
        CommitOwnBlock(network, viewSeconds: 0.2);

        Assert.Equal(0.5, network.PartOfTime(blocksPerSecond: 5), precision: 3);
        Assert.Equal(0, network.PartOfTime(blocksPerSecond: 100));
    }

    [Theory]
    [InlineData(false, 0, 0.99, 1.01)]
    [InlineData(true, 0, 0.25, 0.35)]
    [InlineData(true, 0.4, 0.6, 0.8)]
    public void Queries_are_limited_only_beside_an_active_member_and_may_match_its_own(bool isActive, double its, double min, double max)
    {
        const double Step = 0.02;
        var (accounts, pausedUntil, answered) = (_accounts[0], _time.GetUtcNow(), 0);
        accounts.SetBatches(new Payer("alpha"), waiting: 0, inFlight: isActive ? 1 : 0);
        for (var step = 0; step < 1000; step++)
        {
            _time.Advance(TimeSpan.FromSeconds(Step));
            accounts.ChargeQuery(new Payer("alpha"), its * Step);
            if (pausedUntil > _time.GetUtcNow())
                continue;
            pausedUntil = _time.GetUtcNow() + accounts.ChargeQuery(new Payer("reader"), Step);
            answered += step >= 500 ? 1 : 0;
        }

        Assert.InRange(answered / 500.0, min, max);
    }

    [Fact]
    public void A_peer_gets_no_fresh_credit_for_a_member_whose_batches_never_run()
    {
        var accounts = _accounts[0];
        accounts.SetBatches(new Payer("alpha"), waiting: 0, inFlight: 1);
        accounts.Sessions[default] = new(new Payer("idle"), Settled: 0);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(accounts.TryAccept(default, new(default, 1, 1), cost: 5));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(accounts.TryAccept(default, new(default, 2, 1), Price.Batch));
    }

    [Fact]
    public void A_peer_that_floods_or_replays_loses_only_its_own_credit_for_unknown_batches()
    {
        PartOfTime(new Load("alpha", 20), new Load("beta", 20));
        var (accounts, faulty, honest) = (_accounts[0], new ReplicaId(1), new ReplicaId(2));
        var (known, unknown) = (new ClientId(1), new ClientId(2));
        accounts.Sessions[known] = new(new Payer("alpha"), Settled: 100);

        Assert.InRange(Enumerable.Range(1, 10_000).Count(i => accounts.TryAccept(faulty, new(unknown, i, 1), Price.Batch)), 1, 300);

        Assert.False(accounts.TryAccept(faulty, new(known, 100, 1), Price.Batch));
        Assert.True(accounts.TryAccept(faulty, new(known, 101, 1), Price.Batch));
        Assert.True(accounts.TryAccept(honest, new(unknown, 1, 1), Price.Batch));
    }

    [Fact]
    public void An_owner_whose_replica_forwards_without_limit_gets_less_than_twice_what_each_other_does()
    {
        var hostile = new Load("hostile", Flood) { HasOwnReplica = true };

        Assert.InRange(PartOfTime(hostile, new("alpha", 20), new("beta", 20), new("gamma", 20)), 0.25, 0.4);
    }

    /// <summary>Runs for 20 s, and returns the first member's part of the last 10 s.</summary>
    private double PartOfTime(params Load[] loads)
    {
        foreach (var accounts in _accounts)
            CommitOwnBlock(accounts.MeasureNetworkAgain(), _network);
        var (elapsed, measured, ofFirst) = (0.0, 0.0, 0.0);
        for (var height = 0; elapsed < 20; height++)
        {
            var block = loads.SelectMany(load => Admit(load, height).Select(gateway => (Load: load, Gateway: gateway))).ToList();
            var took = Math.Max(_network, Price.Block + (_slowdown * block.Sum(batch => batch.Load.Cost)));
            _time.Advance(TimeSpan.FromSeconds(took));
            foreach (var (index, accounts) in _accounts.Index())
            {
                accounts.ChargeBlocks(1);
                foreach (var (load, gateway) in block)
                {
                    var isKnown = load.Owner is not null || gateway == index;
                    accounts.Charge(isKnown ? load.Payer : default, new Bill(load.Ordering, load.Execution), gateway == index);
                }
            }

            if ((elapsed += took) < 10)
                continue;
            measured += took;
            ofFirst += block.Count(batch => batch.Load == loads[0]) * loads[0].Cost;
        }

        return ofFirst / measured;
    }

    private void CommitOwnBlock(NetworkWait network, double viewSeconds)
    {
        network.OnProposed(default, new View(1));
        _time.Advance(TimeSpan.FromSeconds(2 * viewSeconds));
        network.OnCommitted(default, new View(1), current: new View(3));
    }

    private IEnumerable<int> Admit(Load load, int height)
    {
        var refused = 0;
        for (var i = 0; i < load.InFlight && refused < load.Through; i++)
        {
            var gateway = (height + i) % load.Through;
            _accounts[gateway].SetBatches(load.Payer, load.Backlog, inFlight: 0);
            var isAdmitted = load.HasOwnReplica && gateway == 3 ? Forward(load, height % 3) : _accounts[gateway].HasCredit(load.Payer);
            refused = isAdmitted ? 0 : refused + 1;
            if (!isAdmitted)
                continue;
            _accounts[gateway].ChargeAdmission(load.Payer, load.Ordering, load.Backlog);
            yield return gateway;
        }
    }

    private bool Forward(Load load, int leader)
    {
        _accounts[leader].Sessions[default] = new(load.Payer, Settled: 0);
        return _accounts[leader].TryAccept(new ReplicaId(3), new(default, 1, 1), load.Ordering);
    }

    /// <summary>A member that offers a number of batches for each block. Without an owner, only each batch's gateway knows it.</summary>
    private sealed record Load(string? Owner, int InFlight)
    {
        public int Through { get; init; } = Gateways;

        /// <summary>The waiting batches of its only session at each gateway.</summary>
        public int Backlog { get; init; }

        public bool HasOwnReplica { get; init; }

        public double Ordering { get; init; } = Price.Batch;

        public double Execution { get; init; }

        public double Cost => Ordering + Execution;

        public Payer Payer { get; } = Owner is null ? new(Owner, IPAddress.Loopback) : new(Owner);
    }
}
