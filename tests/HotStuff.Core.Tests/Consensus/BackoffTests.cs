namespace HotStuff.Consensus.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(4, new[] { 100, 100, 100, 100, 100 })]
    [InlineData(32, new[] { 200, 400, 800, 1000, 1000 })]
    public void Recovery_requests_slow_down_to_the_rate_of_four_replicas(int size, int[] pauses)
    {
        var inputs = new Inputs(size);
        var replica = inputs.Replica(3, recovered: RecoveredState.Fresh(inputs.Committee.Chain) with { Inquiry = 1 });
        replica.Advance(new ReplicaEvent.Started());

        foreach (var pause in pauses)
        {
            Assert.Equal(pause, PauseAfterExpiry(replica, TimerKind.Inquiry));
            // A peer that reconnects is asked at once, and neither resets nor postpones the retries.
            var effects = replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(2)));
            Assert.Single(effects.Sent<Inquiry>());
            Assert.DoesNotContain(effects, effect => effect is Effect.StartTimer { Timer.Kind: TimerKind.Inquiry });
        }
    }

    [Fact]
    public void Complaints_are_repeated_less_often_as_their_recipients_grow()
    {
        var inputs = new Inputs(32);
        var replica = inputs.Started(3);
        replica.Take(inputs, inputs.Propose(inputs.Child(inputs.Genesis, 1, first: 1)));
        replica.Advance(Expiry(TimerKind.View));

        var pauses = Enumerable.Range(0, 40).Select(_ => PauseAfterExpiry(replica, TimerKind.Complaint)).ToList();

        Assert.Equal((100, 1000), (pauses[0], pauses[^1]));
    }

    [Fact]
    public void After_half_a_minute_requests_back_off_until_a_validator_returns_and_not_for_a_reminder_or_a_retry()
    {
        var (inputs, replica, peer) = Waiting(out var pauses);
        Assert.Equal([100, 200, 400, 800, 1600, 3200, 6400, 10_000], pauses.Distinct());
        Assert.InRange(pauses.Count(pause => pause == 100), 300, 301);

        Assert.False(Hurries(replica.Advance(new ReplicaEvent.PeerAuthenticated(peer) { IsReminder = true })));
        Assert.False(Hurries(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(9)))));
        Assert.False(Hurries(replica.Take(inputs, new Inquiry(peer, 7))));
        Assert.True(Hurries(replica.Take(inputs, new Inquiry(peer, 0))));
        Assert.False(Hurries(replica.Take(inputs, new Inquiry(peer, 0))));
        Assert.Equal(100, PauseAfterExpiry(replica, TimerKind.Inquiry));

        static bool Hurries(IEnumerable<Effect> effects) => effects.Any(effect => effect is Effect.StartTimer { Timer.Kind: TimerKind.Inquiry });
    }

    [Fact]
    public void A_replica_that_has_waited_long_for_its_recovery_tells_its_peers_when_it_is_done()
    {
        var (inputs, replica, _) = Waiting(out _);
        replica.Advance(Expiry(TimerKind.Recovery));

        var sent = Enumerable.Range(0, 3).SelectMany(peer => replica
            .Take(inputs, new Recollection(new ReplicaId(peer), 1, new HeldSignatures(replica.Self, null, null, null), inputs.GenesisQc, null))
            .Sent<Inquiry>());

        Assert.Equal([0, 0, 0], sent.Select(inquiry => (int)inquiry.Number));
    }

    private static (Inputs Inputs, Replica Replica, ReplicaId Peer) Waiting(out List<int> pauses)
    {
        var inputs = new Inputs(4);
        var replica = inputs.Replica(3, recovered: RecoveredState.Fresh(inputs.Committee.Chain) with { Inquiry = 1 });
        replica.Advance(new ReplicaEvent.Started());
        pauses = [.. Enumerable.Range(0, 320).Select(_ => PauseAfterExpiry(replica, TimerKind.Inquiry))];
        return (inputs, replica, new ReplicaId(2));
    }

    private static ReplicaEvent.TimerFired Expiry(TimerKind kind) => new(new TimerKey(kind, Epoch.Genesis, new View(1)));

    private static int PauseAfterExpiry(Replica replica, TimerKind kind) =>
        (int)replica.Advance(Expiry(kind)).OfType<Effect.StartTimer>().Single(start => start.Timer.Kind == kind).After.TotalMilliseconds;
}
