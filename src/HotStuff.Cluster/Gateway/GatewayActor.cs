using System.ComponentModel;
using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>
/// Serves this replica's clients. It accepts commands up to a limit and rejects the rest. It sends results with one signature per client
/// and reply frame.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class GatewayActor : UntypedActor
{
    /// <summary>Frame bytes per client batch, in addition to its results.</summary>
    private const int ReplyOverhead = 80;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private Setup _setup;
    private readonly KeyValuePair<string, object?> _tag;
    private readonly PendingLimit _pendingLimit;
    private readonly BatchScheduler _scheduler;
    private readonly RecentBatches _committed = new();
    private readonly ITimer _sweeping;
    private IActorRef _executor = ActorRefs.Nobody;
    private IActorRef _consensus = ActorRefs.Nobody;
    private IActorRef _proofs = ActorRefs.Nobody;
    private ReplicaId? _nextProposer;

    /// <summary>Created by <see cref="Props"/>.</summary>
    public GatewayActor(Setup setup)
    {
        _setup = setup;
        _tag = NodeInstruments.Tag(setup.Signer.Replica);
        _pendingLimit = new PendingLimit(setup.MaxPendingCommands, setup.MaxPendingBytes);
        _scheduler = new BatchScheduler(setup.Replicas, setup.Time, Order);
        _scheduler.Addresses.Limits = setup.Limits;
        var self = Self;
        _sweeping = setup.Time.CreateTimer(_ => self.Tell(new Sweep(), ActorRefs.NoSender), null, SweepInterval, SweepInterval);
    }

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Chain">The chain id, which signed replies include.</param>
    /// <param name="Signer">Signs replies.</param>
    /// <param name="MaxPendingCommands">Limit of unanswered commands.</param>
    /// <param name="MaxPendingBytes">Limit of the total size of unanswered commands, in bytes.</param>
    /// <param name="DescribeNode">Adds process information to a status.</param>
    /// <param name="Traces">Optional command tracing.</param>
    public sealed record Setup(
        ChainId Chain,
        IReplicaSigner Signer,
        int MaxPendingCommands,
        long MaxPendingBytes,
        Func<StatusInquiry, NodeStatus> DescribeNode,
        CommandTraces? Traces = null)
    {
        /// <summary>Whether clients sign their commands and are thus authenticated.</summary>
        public bool SignedCommands { get; init; }

        internal int Replicas { get; init; } = 1;

        /// <summary>The limits of the first epoch.</summary>
        internal ProtocolLimits Limits { get; init; } = new();

        // Callers outside this assembly can set the flag, but not the limits.
        internal ChainFormat Format => new(SignedCommands, Limits.BatchDigests);

        internal ExecutedHeight? Height { get; init; }

        internal TimeProvider Time { get; init; } = TimeProvider.System;

        internal bool RecordsMetrics { get; init; } = true;

        /// <summary>The epoch, which replies include if clients sign their commands.</summary>
        public Epoch Epoch { get; init; }
    }

    /// <summary>Introduces the executor, which is created after the gateway.</summary>
    public sealed record ExecutorReady(IActorRef Executor)
    {
        internal IActorRef Proofs { get; init; } = ActorRefs.Nobody;
    }

    /// <summary>Names the next proposer. Replies pass it to clients, because commands sent there need no forwarding.</summary>
    public sealed record Proposes(ReplicaId Replica)
    {
        /// <summary>
        /// Whether clients must use all gateways, since each gateway disseminates its batches to all replicas over its own link.
        /// </summary>
        internal bool IsSpreading { get; init; }
    }

    /// <summary>
    /// The first actor that a <see cref="StatusInquiry"/> is sent to. The consensus actor does not exist yet during start-up.
    /// </summary>
    private IActorRef StatusSource => _consensus.IsNobody() ? _executor : _consensus;

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => Akka.Actor.Props.Create(() => new GatewayActor(setup));

    /// <inheritdoc/>
    protected override void PostStop() => _sweeping.Dispose();

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Submitted submitted:
                OnSubmitted(submitted);
                break;
            case Proposes next:
                _nextProposer = next.IsSpreading ? null : next.Replica;
                break;
            case ExecutorActor.Executed executed:
                NoteExecution(executed);
                OnExecuted(executed.Results);
                break;
            case ExecutorActor.Repeated notExecuted:
                OnNotExecuted(notExecuted.Segment.Key);
                break;
            case Sweep:
                OnSweep();
                break;
            case Effect.RefuseCommands refused:
                foreach (var segment in refused.Segments)
                    OnRefused(segment);
                break;
            case ExecutorActor.Highest highest:
                if (_clients.TryGetValue(highest.Client, out var known))
                    known.HighestExecuted = highest.Sequence;
                break;
            case ExecutorActor.Ask query:
                _executor.Tell(query);
                break;
            case ExecutorActor.Answered answered:
                ((ClientConnection)answered.Asker).TrySendQueryReply(answered.Id, answered.Height, answered.Result, answered.Outcome);
                break;
            case ProofActor.Ask asked:
                _executor.Tell(new ExecutorActor.MayProve(((ClientConnection)asked.Asker).ClientId, asked, _proofs));
                break;
            case StatusAsked asked:
                StatusSource.Tell(asked.Inquiry);
                break;
            case StatusInquiry { Asker: ClientConnection connection } answered:
                connection.TrySendStatus(answered.Id, _setup.DescribeNode(answered));
                break;
            case StatusInquiry ofOperator:
                // The inquiry passes through the gateway, so that a stuck gateway shows up as a timeout. The executor replies to the
                // sender.
                StatusSource.Forward(ofOperator);
                break;
            case Connected connected:
                OnConnected(connected.Connection, connected.Client);
                break;
            case Disconnected disconnected:
                OnDisconnected(disconnected.Connection, disconnected.Client);
                break;
            case CurrentEpoch current:
                OnEpoch(current);
                break;
            case ConsensusReady ready:
                _consensus = ready.Consensus;
                break;
            case ExecutorReady ready:
                (_executor, _proofs) = (ready.Executor, ready.Proofs);
                break;
            default:
                Unhandled(message);
                break;
        }

        _scheduler.SubmitWaiting();
    }

    private void OnExecuted(IReadOnlyList<SegmentResults> executed)
    {
        foreach (var batch in executed.GroupBy(results => results.Client))
        {
            if (!_clients.TryGetValue(batch.Key, out var client))
                continue;
            var replies = batch.ToList();
            var to = client.Connections;
            foreach (var results in replies)
            {
                if (client.HighestExecuted is { } highest)
                    client.HighestExecuted = Math.Max(highest, results.LastSequence);
                if (!client.Pending.TryGetValue(new SegmentKey(results.Client, results.FirstSequence, results.Count), out var answered))
                    continue;
                RemovePending(answered);
                RecordLatency(answered);
                if (answered.Connection is { } connection && !to.Contains(connection))
                    to = [.. to, connection];
            }

            if (to.Count > 0)
                Reply(batch.Key, to, replies);
            ForgetIfIdle(batch.Key, client);
        }
    }

    /// <summary>Sends results with one signature per frame.</summary>
    private void Reply(ClientId client, List<ClientConnection> to, List<SegmentResults> replies)
    {
        for (var first = 0; first < replies.Count;)
        {
            var room = ClientConnection.MaxRepliesBytes;
            var batch = replies.Skip(first)
                .TakeWhile((results, i) => (room -= results.Encoded.Length + ReplyOverhead) >= 0 || i == 0)
                .ToList();
            first += batch.Count;
            var statement = _setup.Format.HasReceipts
                ? SignedBytes.Reply(_setup.Chain, _setup.Epoch, _setup.Signer.Replica, client, SegmentResults.ReceiptsOf(batch))
                : SignedBytes.Reply(_setup.Chain, _setup.Signer.Replica, client, SegmentResults.DigestOf(batch));
            var signature = _setup.Signer.Sign(statement);
            if (signature == Signature.None)
                return;
            foreach (var connection in to)
                connection.TrySendResults(batch, _setup.Epoch, signature, _nextProposer);
            _setup.Traces?.Replied(batch);
        }
    }

    private void RecordLatency(GatewayBatch answered)
    {
        var took = _setup.Time.GetElapsedTime(answered.ArrivedAt);
        if (NodeInstruments.CommitLatency.Enabled && _setup.RecordsMetrics)
            NodeInstruments.CommitLatency.Record(took.TotalSeconds, _tag);
        _setup.Traces?.Received(answered.Segment, took);
    }
}
