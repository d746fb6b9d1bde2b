using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class ChecksumActorTests : ActorTests
{
    [Fact]
    public void Checksums_go_only_to_connected_peers()
    {
        var (gone, connected) = (CreateTestProbe(), CreateTestProbe());
        var own = new BlockChecksums();
        own.Add(new Height(1), default);
        var actor = ActorOfAsTestActorRef<ChecksumActor>(ChecksumActor.Props(
            new ChecksumActor.Setup(new ReplicaId(0), TestValidators.Four.Genesis.Committee, own, Setups.EmptyState(TestValidators.Four.Genesis), ActorRefs.Nobody, NamedKeys.Knowing(""))));
        actor.Tell(Changed([Proven(1, gone) with { IsDisconnected = true }, Proven(2, connected)]));

        actor.Tell(new ChecksumActor.Exchange());

        Assert.Equal(Manifests.Checksums, connected.ExpectMsg<OutboundFrame>().Manifest);
        gone.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_removed_validator_gets_no_checksums()
    {
        var (removed, staying) = (CreateTestProbe(), CreateTestProbe());
        var own = new BlockChecksums();
        own.Add(new Height(1), default);
        var setup = new ChecksumActor.Setup(new ReplicaId(0), TestValidators.Four.Genesis.Committee, own, Setups.EmptyState(TestValidators.Four.Genesis), ActorRefs.Nobody, NamedKeys.Knowing("-1a"));
        var actor = ActorOfAsTestActorRef<ChecksumActor>(ChecksumActor.Props(setup));
        actor.Tell(Changed([Proven(1, removed), Proven(2, staying)]));

        actor.Tell(new ChecksumActor.Exchange());

        staying.ExpectMsg<OutboundFrame>();
        removed.ExpectNoMsg(TimeSpan.Zero);
    }
}
