namespace HotStuff.Consensus.Tests;

/// <summary>The timestamp of a block, on which all replicas agree.</summary>
public class BlockTimeTests
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly Inputs _inputs = new();

    [Fact]
    public void A_leader_uses_its_clock_for_the_block_time_but_never_goes_below_the_parent()
    {
        var first = Timed(_inputs.Genesis, 1, Noon);

        Assert.Equal(Noon.AddSeconds(1), ProposedAfter(first, clock: Noon.AddSeconds(1)));
        Assert.Equal(Noon, ProposedAfter(first, clock: Noon.AddHours(-1)));
    }

    [Fact]
    public void No_replica_votes_for_a_block_far_ahead_of_its_own_clock()
    {
        var limit = Noon + DefaultOptions.ClockTolerance;
        Assert.Single(Receive(Timed(_inputs.Genesis, 1, limit)).Votes());
        Assert.Single(Receive(Timed(_inputs.Genesis, 1, Noon.AddYears(-1))).Votes());

        var effects = Receive(Timed(_inputs.Genesis, 1, limit.AddMilliseconds(1)));

        Assert.Empty(effects.Votes());
        Assert.Equal([Refusal.FromTheFuture], effects.Refusals());
        // Others may vote for it, and its certificate needs the block.
        Assert.Single(effects.OfType<Effect.Keep>());
    }

    [Theory]
    [InlineData(2, 10, 30_000, true)]
    [InlineData(2, 10, 30_001, false)]
    [InlineData(2, 60, 130_000, true)]
    [InlineData(2, 60, 130_001, false)]
    [InlineData(1, 10, 86_400_000, true)]
    [InlineData(Latest.Format, 10, 30_000, true)]
    [InlineData(Latest.Format, 10, 30_001, false)]
    public void From_typed_format_2_commands_get_no_vote_if_their_block_is_older_than_the_tolerance_and_two_longest_views(
        int format, int maxTimeoutSeconds, int ageMs, bool getsVote)
    {
        var options = DefaultOptions with
        {
            Limits = DefaultOptions.Limits with { TypedFormat = format },
            Pacemaker = new PacemakerSettings { MaxTimeout = TimeSpan.FromSeconds(maxTimeoutSeconds) },
        };
        var time = Noon.AddMilliseconds(-ageMs);

        var effects = Receive(options, Timed(_inputs.Genesis, 1, time, SignedCommands(client: 1, first: 1)));

        Assert.Equal(getsVote, effects.Votes().Any());
        Assert.Equal(!getsVote, effects.Refusals().Contains(Refusal.FromThePast));
        Assert.Single(Receive(options, Timed(_inputs.Genesis, 1, time)).Votes());
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public void The_wait_after_a_postdated_block_is_charged_to_its_proposer_and_not_to_the_next_leader(bool isPostdated, int slow)
    {
        var debts = new LeaderDebts(_inputs.Committee, new HotStuff2Rules());
        var (block, elapsed) = (_inputs.Genesis, TimeSpan.Zero);
        for (var view = 1; view <= 60; view++)
        {
            elapsed += TimeSpan.FromMilliseconds(block.Proposer.Index == 1 ? 175 : 4);
            debts.Tick(elapsed, TimeSpan.FromMilliseconds(250), wasWaiting: true);
            block = Timed(block, view, Noon);
            debts.OnBlock(block, _inputs.Leaders.LeaderOf(new View(view + 1)), isPostdated && block.Proposer.Index == 1);
        }

        Assert.Equal(slow, _inputs.Committee.Validators.Single(member => debts.Exceeds(member, LeaderDebts.Limit, _ => false)).Index);
    }

    [Fact]
    public void When_all_clocks_are_set_back_the_chain_continues_at_its_latest_block_time()
    {
        var later = Noon.AddHours(1);
        var first = Timed(_inputs.Genesis, 1, later);

        var effects = Receive(first, Timed(first, 2, later));

        Assert.Equal(new View(2), Assert.Single(effects.Votes()).Statement.View);
        Assert.Empty(Receive(first, Timed(first, 2, later.AddMilliseconds(1))).Votes());
    }

    [Fact]
    public void A_block_with_an_earlier_time_than_its_parent_is_rejected()
    {
        var first = Timed(_inputs.Genesis, 1, Noon);

        var effects = Receive(first, Timed(first, 2, Noon.AddMilliseconds(-1)));

        Assert.Contains(Refusal.WrongParent, effects.Refusals());
        Assert.Empty(effects.Votes());
    }

    [Fact]
    public void A_block_is_decoded_only_on_chains_that_allow_its_version()
    {
        var timed = Timed(_inputs.Genesis, 1, Noon.AddMicroseconds(1_500));
        var (chain, released) = (_inputs.Committee.Chain, Formats.Unsigned.Limits);
        var untimed = Formats.Unsigned.CreateBlock(chain, timed.Epoch, timed.View, timed.Height, timed.Proposer, timed.Justify, []);

        var read = Block.TryDecode(chain, DefaultOptions.Limits, timed.Encoded)!;

        Assert.Equal((timed.Id, Noon.AddMilliseconds(1), read.Time), (read.Id, timed.Time, timed.Time));
        Assert.Null(Block.TryDecode(chain, released, timed.Encoded));
        Assert.Null(Block.TryDecode(chain, DefaultOptions.Limits, untimed.Encoded));
        Assert.Null(Block.TryDecode(chain, released, untimed.Encoded)!.Time);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(253_402_300_800_000)]
    [InlineData(long.MaxValue)]
    public void An_invalid_block_time_is_rejected(long milliseconds)
    {
        var bytes = Timed(_inputs.Genesis, 1, Noon).Encoded.ToArray();
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1 + 8 + 8 + 8), milliseconds);

        Assert.Null(Block.TryDecode(_inputs.Committee.Chain, DefaultOptions.Limits, bytes));
    }

    private Block Timed(Block parent, long view, DateTimeOffset time, params CommandBatch[] batches) => Formats.Default.CreateBlock(
        _inputs.Committee.Chain,
        _inputs.Committee.Epoch,
        new View(view),
        parent.Height.Next,
        _inputs.Leaders.LeaderOf(new View(view)),
        _inputs.Certify(parent),
        [.. batches],
        time: time);

    /// <summary>The effects of the last of some proposals that replica 0 receives at noon.</summary>
    private System.Collections.Immutable.ImmutableArray<Effect> Receive(params Block[] blocks) => Receive(DefaultOptions, blocks);

    private System.Collections.Immutable.ImmutableArray<Effect> Receive(ReplicaOptions options, params Block[] blocks)
    {
        var replica = _inputs.Started(0, options);
        System.Collections.Immutable.ImmutableArray<Effect> effects = [];
        foreach (var block in blocks)
            effects = replica.Advance(_inputs.Received(_inputs.Propose(block)), Noon);
        return effects;
    }

    /// <summary>The timestamp of the block that replica 2, the leader of view 2, proposes on this parent.</summary>
    private DateTimeOffset? ProposedAfter(Block parent, DateTimeOffset clock)
    {
        var leader = _inputs.Started(2, DefaultOptions);
        leader.Happens(_inputs.Received(_inputs.Propose(parent)), clock);
        leader.Happens(new ReplicaEvent.CommandsArrived([SignedCommands(client: 1, first: 1)], IsForwarded: false), clock);
        var effects = leader.Happens(_inputs.Formed(_inputs.Certify(parent)), clock);
        return Assert.Single(effects.Sent<Proposal>()).Block.Time;
    }
}
