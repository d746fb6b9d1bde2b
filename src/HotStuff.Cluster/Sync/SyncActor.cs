using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Handles the unsigned catch-up messages: fetches missing blocks and snapshots, and serves peers' requests.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design", "CA1001:Types that own disposable fields should be disposable", Justification = "An actor ends in PostStop.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SyncActor : UntypedActor, IWithTimers
{
    private readonly Setup _setup;
    private readonly IActorRef _server;
    private SyncRequests _requests = null!;
    private Fetching _fetching = null!;

    /// <summary>Made by <see cref="Props"/>.</summary>
    public SyncActor(Setup setup)
    {
        _setup = setup;
        _server = Context.ActorOf(BlockServerActor.Props(setup).WithDispatcher(Context.Props.Dispatcher), "blocks");
    }

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Self">This replica's id.</param>
    /// <param name="Chain">The chain.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Verifier">Verifies fetched certificates.</param>
    /// <param name="Limits">The limits of epoch 0.</param>
    /// <param name="Settings">Limits for fetching and serving.</param>
    /// <param name="Peers">The peers actor.</param>
    /// <param name="Counters">Counts refusals and fetches.</param>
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

        internal Func<Epoch, ProtocolLimits> LimitsIn { get; init; } = _ => Limits;

        /// <summary>Null unless the state machine keeps its state in entries.</summary>
        internal States.Checkpoints? Checkpoints { get; init; }

        internal ServedCheckpoints? Served { get; init; }
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => Akka.Actor.Props.Create(() => new SyncActor(setup));

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _requests = new SyncRequests(_setup, Timers, Context.System.Scheduler);
        var self = Self;
        _fetching = new Fetching(_setup, _requests, Context.GetLogger(), () => self.Tell(new CopyPages()));
        _setup.Peers.Tell(new PeersActor.Subscribe(Self));
    }

    /// <inheritdoc/>
    protected override void PostStop() => _fetching.Dispose();

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Effect.FetchBlocks wanted:
                _fetching.Start(Sender, wanted);
                break;
            case FetchState wanted:
                _fetching.StartState(Sender, wanted.Missing);
                break;
            case BlockResponse response:
                _fetching.OnResponse(_requests.Take(response.From, response.Request), response);
                break;
            case RangeResponse response:
                _fetching.OnResponse(_requests.Take(response.From, response.Request), response);
                break;
            case SnapshotResponse response:
                _fetching.OnResponse(_requests.Take(response.From, response.Request), response);
                break;
            case SyncRequests.Expired expired:
                _fetching.OnExpired(_requests.Take(expired));
                break;
            case CopyPages:
                _fetching.OnTurn();
                break;
            case ChunkTaken:
                _fetching.OnChunkTaken();
                break;
            case BlockRequest or RangeRequest or SnapshotRequest:
                if (_requests.Peers.Find(((TokenMessage)message).From) is { } link)
                    _server.Tell(new BlockServerActor.Serve((TokenMessage)message, link));
                break;
            case PeersChanged changed:
                _requests.Peers = changed.Peers;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>
    /// Asks for a snapshot; answered with <see cref="ReplicaEvent.CheckpointFetched"/>, unless something else is being fetched.
    /// </summary>
    /// <param name="Missing">A block that the snapshot has, and that is not in the store.</param>
    internal sealed record FetchState(BlockId Missing);

    private sealed record CopyPages;

    /// <summary>The protocol has taken a chunk of blocks.</summary>
    public sealed class ChunkTaken
    {
        /// <summary>The singleton.</summary>
        public static readonly ChunkTaken Instance = new();

        private ChunkTaken()
        {
        }
    }
}
