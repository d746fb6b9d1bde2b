using Akka.Actor;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Serves this replica's clients. It accepts commands up to a limit and rejects the rest.
/// </summary>
/// <remarks>
/// The actor only routes messages. <see cref="ConnectedClients"/> knows the sessions, <see cref="BatchAdmission"/> their unanswered
/// batches, and <see cref="ResultSender"/> signs the results.
/// </remarks>
internal sealed class GatewayActor : UntypedActor
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CreditInterval = TimeSpan.FromMilliseconds(50);

    private readonly Func<StatusInquiry, NodeStatus> _describeNode;
    private readonly ConnectedClients _clients;
    private readonly BatchAdmission _batches;
    private readonly ResultSender _results;
    private readonly ITimer _sweeping;
    private readonly ITimer _crediting;
    private readonly Accounts _accounts;
    private bool _isCreditDue;
    private IActorRef _executor = ActorRefs.Nobody;
    private IActorRef _proofs = ActorRefs.Nobody;

    private GatewayActor(GatewaySetup setup)
    {
        _describeNode = setup.DescribeNode;
        _clients = new ConnectedClients(setup, id => _executor.Tell(new AskHighestSequence(id)));
        _batches = new BatchAdmission(setup, _clients, batch => _executor.Tell(new LookUpResults(batch)));
        _results = new ResultSender(
            new(setup.Chain, setup.Limits.HistoryId), setup.Limits.Format, setup.Signer, setup.Epoch, setup.Traces);
        var self = Self;
        _sweeping = setup.Time.CreateTimer(_ => self.Tell(new Sweep(), ActorRefs.NoSender), null, SweepInterval, SweepInterval);
        _crediting = setup.Time.CreateTimer(
            _ => self.Tell(new CreditDue(), ActorRefs.NoSender), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _accounts = setup.Accounts;
    }

    /// <summary>Introduces the executor and the proof actor, which are created after the gateway.</summary>
    public sealed record ExecutorReady(IActorRef Executor, IActorRef Proofs);

    /// <summary>Names the next proposer. Replies pass it to clients, because commands sent there need no forwarding.</summary>
    public sealed record Proposes(ReplicaId Replica)
    {
        /// <summary>
        /// Whether clients must use all gateways, since each gateway disseminates its batches to all replicas over its own link.
        /// </summary>
        internal bool IsSpreading { get; init; }
    }

    /// <summary>Turns listener callbacks into actor messages.</summary>
    public sealed class Handler(IActorRef gateway) : IClientHandler
    {
        void IClientHandler.Connected(ClientConnection connection) => gateway.Tell(new Connected(connection, connection.ClientId));

        void IClientHandler.Submitted(ClientConnection connection, CommandBatch batch) =>
            gateway.Tell(new Submitted(connection, batch, IsRetry: false));

        void IClientHandler.Retried(ClientConnection connection, CommandBatch batch) =>
            gateway.Tell(new Submitted(connection, batch, IsRetry: true));

        void IClientHandler.Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast) =>
            Ask(connection, id, query, atLeast, latestDigest: null);

        void IClientHandler.QueriedLatest(
            ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast, ByteString digest) =>
            Ask(connection, id, query, atLeast, digest);

        void IClientHandler.ProofAsked(ClientConnection connection, long id, ReadOnlyMemory<byte> key, int checkpoints) =>
            gateway.Tell(new AskProofs(connection, id, key, checkpoints));

        void IClientHandler.StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence) =>
            gateway.Tell(new StatusAsked(new StatusInquiry(connection, id, includeDigest, includeEvidence)));

        void IClientHandler.Disconnected(ClientConnection connection, ClientDisconnect reason) =>
            gateway.Tell(new Disconnected(connection, connection.ClientId));

        private void Ask(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast, ByteString? latestDigest) =>
            gateway.Tell(new AskQuery(connection, id, query)
            {
                Client = connection.ClientId,
                AtLeast = atLeast,
                Waiting = connection.WaitingQueries,
                LatestDigest = latestDigest,
            });
    }

    // Carries the client id, because the connection may change sessions before the actor handles this.
    private sealed record Connected(ClientConnection Connection, ClientId Client);

    private sealed record Submitted(ClientConnection Connection, CommandBatch Batch, bool IsRetry);

    private sealed record Sweep;

    private sealed record CreditDue;

    private sealed record StatusAsked(StatusInquiry Inquiry);

    private sealed record Disconnected(ClientConnection Connection, ClientId Client);

    /// <summary>
    /// The first actor that a <see cref="StatusInquiry"/> is sent to. The consensus actor does not exist yet during start-up.
    /// </summary>
    private IActorRef StatusSource => _batches.Consensus.IsNobody() ? _executor : _batches.Consensus;

    internal static Props Props(GatewaySetup setup) => ActorProps.Of(() => new GatewayActor(setup));

    protected override void PostStop()
    {
        _sweeping.Dispose();
        _crediting.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Submitted submitted:
                _batches.OnSubmitted(submitted.Connection, submitted.Batch, submitted.IsRetry);
                break;
            case Proposes next:
                _results.NextProposer = next.IsSpreading ? null : next.Replica;
                break;
            case BatchesExecuted executed:
                OnExecuted(executed);
                break;
            case NotExecuted notExecuted:
                _batches.OnNotExecuted(notExecuted.Batch, notExecuted.Verdict);
                break;
            case AcknowledgeResults request:
                Sender.Tell(new ResultsAcknowledged(request.Bytes));
                break;
            case Sweep:
                _batches.Sweep();
                break;
            case CreditDue:
                _isCreditDue = false;
                _batches.Queue.RenewCredit();
                break;
            case Effect.RefuseCommands refused:
                foreach (var batch in refused.Batches)
                    _batches.OnRefused(batch);
                break;
            case HighestSequence highest:
                _clients.Find(highest.Client)?.HighestExecuted = highest.Sequence;
                _clients.NoteOrdered(highest.Client, highest.Sequence);
                _clients.SetOwner(highest.Client, highest.Owner);
                break;
            case AskQuery or Subscriber:
                _executor.Tell(message);
                break;
            case PageRead read:
                read.Subscriber.Push(read.Page);
                break;
            case QueryAnswered answered:
                ((ClientConnection)answered.Asker).TrySendAnswer(answered);
                break;
            case AskProofs asked:
                _executor.Tell(new MayProve(((ClientConnection)asked.Asker).ClientId, asked, _proofs));
                break;
            case StatusAsked asked:
                StatusSource.Tell(asked.Inquiry);
                break;
            case StatusInquiry { Asker: ClientConnection connection } answered:
                connection.TrySendStatus(answered.Id, _describeNode(answered));
                break;
            case StatusInquiry ofOperator:
                // The inquiry passes through the gateway, so that a stuck gateway shows up as a timeout. The executor replies to the
                // sender.
                StatusSource.Forward(ofOperator);
                break;
            case Connected connected:
                connected.Connection.TellEpoch(_results.Epoch);
                _clients.Connect(connected.Client, connected.Connection);
                break;
            case Disconnected disconnected:
                OnDisconnected(disconnected.Connection, disconnected.Client);
                break;
            case CurrentEpoch current:
                OnEpoch(current);
                break;
            case ConsensusReady ready:
                _batches.Consensus = ready.Consensus;
                break;
            case ExecutorReady ready:
                _executor = ready.Executor;
                _proofs = ready.Proofs;
                break;
            default:
                Unhandled(message);
                break;
        }

        if (message is BatchesExecuted or Effect.RefuseCommands or Sweep or CreditDue)
            _batches.Queue.AdmitWaiting();
        if (_batches.Queue.AwaitsCredit && !_isCreditDue)
            _isCreditDue = _crediting.Change(CreditInterval, Timeout.InfiniteTimeSpan);
    }

    private void OnExecuted(BatchesExecuted executed)
    {
        _batches.RecordExecution(executed);
        foreach (var ofClient in executed.Results.GroupBy(results => results.Client))
        {
            if (_clients.Find(ofClient.Key) is not { } client)
                continue;
            var results = ofClient.ToList();
            var recipients = _batches.Complete(client, results);
            if (recipients.Count > 0)
                _results.Send(results, recipients);
            _clients.ForgetIfIdle(client);
        }
    }

    private void OnDisconnected(ClientConnection connection, ClientId id)
    {
        if (_clients.Find(id) is not { } client)
            return;
        _batches.OnDisconnected(client, connection);
        _clients.Disconnect(client, connection);
    }

    private void OnEpoch(CurrentEpoch current)
    {
        _results.BeginEpoch(current);
        _batches.Queue.Limits = current.Configuration.Limits;
        _accounts.Gateways = current.Committee.Size;
        _clients.AnnounceEpoch(current.Configuration.Epoch);
    }
}
