using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class ChecksumActorTests : ActorTests
{
    [Fact]
    public void Checksums_go_only_to_peers_that_announce_them_because_older_ones_would_disconnect()
    {
        var (older, newer) = (CreateTestProbe(), CreateTestProbe());
        var own = new BlockChecksums();
        own.Add(new Height(1), default);
        var actor = ActorOfAsTestActorRef<ChecksumActor>(ChecksumActor.Props(
            new ChecksumActor.Setup(new ReplicaId(0), TestValidators.Four.Genesis.Committee, own, Setups.EmptyState(TestValidators.Four.Genesis), ActorRefs.Nobody, NamedKeys.Knowing(""))));
        actor.Tell(Changed([Proven(1, older) with { Features = LinkFeatures.Lanes }, Proven(2, newer) with { Features = LinkFeatures.Checksums }]));

        actor.Tell(new ChecksumActor.Exchange());

        Assert.Equal(Manifests.Checksums, newer.ExpectMsg<OutboundFrame>().Manifest);
        older.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_removed_validator_gets_no_checksums()
    {
        var (removed, staying) = (CreateTestProbe(), CreateTestProbe());
        var own = new BlockChecksums();
        own.Add(new Height(1), default);
        var setup = new ChecksumActor.Setup(new ReplicaId(0), TestValidators.Four.Genesis.Committee, own, Setups.EmptyState(TestValidators.Four.Genesis), ActorRefs.Nobody, NamedKeys.Knowing("-1a"));
        var actor = ActorOfAsTestActorRef<ChecksumActor>(ChecksumActor.Props(setup));
        actor.Tell(Changed([Proven(1, removed) with { Features = LinkFeatures.Checksums }, Proven(2, staying) with { Features = LinkFeatures.Checksums }]));

        actor.Tell(new ChecksumActor.Exchange());

        staying.ExpectMsg<OutboundFrame>();
        removed.ExpectNoMsg(TimeSpan.Zero);
    }
}
