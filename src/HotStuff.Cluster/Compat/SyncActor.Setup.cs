using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>The released way to create the actor. The node uses <see cref="SyncSetup"/> instead.</content>
public sealed partial class SyncActor
{
    /// <summary>Creates the actor.</summary>
    public SyncActor(Setup setup)
        : this(setup.Convert())
    {
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => Akka.Actor.Props.Create(() => new SyncActor(setup));

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Self">This replica's id.</param>
    /// <param name="Chain">The chain.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Verifier">Verifies fetched certificates.</param>
    /// <param name="Limits">The limits of epoch 0.</param>
    /// <param name="Settings">Limits for fetching and serving.</param>
    /// <param name="Peers">The peers actor.</param>
    /// <param name="Counters">Counts rejections and fetches.</param>
    public sealed record Setup(
        ReplicaId Self,
        ChainId Chain,
        IReplicaStore Store,
        MessageVerifier Verifier,
        ProtocolLimits Limits,
        SyncSettings Settings,
        IActorRef Peers,
        NodeCounters Counters)
    {
        /// <summary>Finds the verifier of any known epoch; returns null for others.</summary>
        public Func<Epoch, MessageVerifier?>? VerifierOf { get; init; }

        internal SyncSetup Convert() => new()
        {
            Self = Self,
            Chain = Chain,
            Settings = Settings,
            Membership = new FixedMembership(Limits) { History = new ChainHistory(Epoch.Genesis, VerifierOf ?? (_ => Verifier)) },
            Store = Store,
            Backend = HeapState.Unused,
            Served = null,
            Peers = Peers,
            Counters = Counters,
        };
    }
}
