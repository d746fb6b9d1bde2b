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

    private static ReplicaEvent.TimerFired Expiry(TimerKind kind) => new(new TimerKey(kind, Epoch.Genesis, new View(1)));

    private static int PauseAfterExpiry(Replica replica, TimerKind kind) =>
        (int)replica.Advance(Expiry(kind)).OfType<Effect.StartTimer>().Single(start => start.Timer.Kind == kind).After.TotalMilliseconds;
}
