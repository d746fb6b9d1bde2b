using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>The released way to create the actor. The node uses <see cref="SnapshotSetup"/> instead.</content>
public sealed partial class SnapshotActor
{
    /// <summary>Creates the actor.</summary>
    public SnapshotActor(Setup setup)
        : this(setup.Convert())
    {
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => Akka.Actor.Props.Create(() => new SnapshotActor(setup));

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Committee">The validators.</param>
    /// <param name="Signer">This replica's keys.</param>
    /// <param name="Verifier">Combines shares.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Limits">The limits of epoch 0.</param>
    /// <param name="Peers">The peers actor.</param>
    public sealed record Setup(
        Committee Committee, IReplicaSigner Signer, MessageVerifier Verifier, IReplicaStore Store, ProtocolLimits Limits, IActorRef Peers)
    {
        internal SnapshotSetup Convert() => new()
        {
            Committee = Committee,
            Signer = Signer,
            Verifier = Verifier,
            Membership = new FixedMembership(Limits),
            Store = Store,
            Backend = HeapState.Unused,
            Served = null,
            Peers = Peers,
        };
    }
}
