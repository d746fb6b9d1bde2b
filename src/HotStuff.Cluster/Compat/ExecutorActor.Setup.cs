using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>
/// The released way to create the actor, and the released messages that a program's own gateway may use. The node uses
/// <see cref="ExecutorSetup"/> and internal messages instead.
/// </content>
public sealed partial class ExecutorActor
{
    /// <summary>Creates the actor.</summary>
    public ExecutorActor(Setup setup, Height committed)
        : this(setup.Convert(), committed)
    {
        // A program's own gateway does not know AcknowledgeResults, but every actor answers Identify, in mailbox order.
        _backlog.CreateRequest = bytes => new Identify(new ResultsAcknowledged(bytes));
    }

    /// <summary>
    /// Creates the props. Call it before the consensus actor starts: blocks committed so far are replayed, and later ones arrive as
    /// <see cref="Effect.Commit"/>.
    /// </summary>
    public static Props Props(Setup setup)
    {
        var committed = setup.Store.CommittedHeight;
        return Akka.Actor.Props.Create(() => new ExecutorActor(setup, committed));
    }

    private void OnReleasedMessage(object message)
    {
        switch (message)
        {
            case Repeated lookup:
                _queries.LookUp(lookup.Segment, Sender, ifNotExecuted: () => lookup);
                break;
            case ActorIdentity { MessageId: ResultsAcknowledged acknowledged }:
                OnAcknowledged(acknowledged);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>
    /// Requests the cached results of a batch that may be a duplicate. The reply is <see cref="Executed"/> if all its commands ran.
    /// Otherwise this message is sent back, and the batch must be ordered.
    /// </summary>
    public sealed record Repeated(CommandSegment Segment) : IClientTraffic;

    /// <summary>The actor's dependencies.</summary>
    /// <param name="State">The initial state.</param>
    /// <param name="Chain">The chain.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Gateway">Receives results.</param>
    /// <param name="Snapshots">Receives snapshots.</param>
    /// <param name="Traces">Optional command tracing.</param>
    public sealed record Setup(
        ReplicatedState State, ChainId Chain, IReplicaStore Store, IActorRef Gateway, IActorRef Snapshots, CommandTraces? Traces = null)
    {
        /// <summary>Optional counter of failed queries.</summary>
        public NodeCounters? Counters { get; init; }

        internal ExecutorSetup Convert() => new()
        {
            Chain = Chain,
            State = State,
            Backend = new HeapState(State, Chain, Store.Snapshots),
            Height = new ExecutedHeight(),
            Store = Store,
            StoreKeepsBlocks = false,
            HasPeers = false,
            Gateway = Gateway,
            Snapshots = Snapshots,
            Counters = Counters ?? new NodeCounters(),
            Traces = Traces,
            Time = HostRuntime.Default.Time,
        };
    }
}
