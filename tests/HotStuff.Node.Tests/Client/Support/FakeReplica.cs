using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests.Support;

/// <summary>A replica as clients see it: a real listener, real signatures, and configurable behaviour.</summary>
internal sealed class FakeReplica(FakeCluster cluster, ReplicaSigner signer) : IClientHandler, IAsyncDisposable
{
    private ReplicaSigner _signer = signer;
    private ClientSignatures? _signatures;
    private EpochChain? _chain;
    private readonly ConcurrentDictionary<ClientId, ClientConnection> _clients = new();
    private readonly ConcurrentDictionary<ClientConnection, byte> _connections = new();
    private readonly ConcurrentQueue<CommandBatch> _received = new();
    private readonly ConcurrentQueue<CommandBatch> _retries = new();
    private readonly Lock _opening = new();

    // Replies for sessions that are not open here yet: the test or the other replicas may have been faster.
    private readonly List<(ClientId Client, BatchResults[] Batch)> _early = [];
    private ClientListener? _listener;

    public ReplicaId Replica => _signer.Replica;

    /// <summary>The epochs that the replica knows; it is in the latest of them.</summary>
    public EpochChain Chain => _chain ?? EpochChain.Of(cluster.Genesis);

    /// <summary>Overrides the epochs that the replica sends; by default it sends those that it knows.</summary>
    public Func<EpochChain>? Shown { get; set; }

    /// <summary>The replica's response to a proposed epoch.</summary>
    public Func<NextEpoch, Objection?> OnProposed { get; set; } = _ => null;

    public ClientListener Listener => _listener!;

    /// <summary>Handles the commands that a client sent to this replica; by default all replicas execute them.</summary>
    public Action<ClientConnection, CommandBatch> OnSubmitted { get; set; } = (_, batch) => cluster.Execute(batch);

    /// <summary>Computes a command's result; by default the result is the command itself.</summary>
    public Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Apply { get; set; } = command => command;

    /// <summary>Executes commands where a test wants more than <see cref="Apply"/>.</summary>
    public Func<CommandBatch, BatchResults>? OnExecuted { get; set; }

    /// <summary>Whether the replica replies to executed commands.</summary>
    public bool Replies { get; set; } = true;

    /// <summary>Whether all results go through a <see cref="ResultSender"/>. By default, only those of marked batches do.</summary>
    public bool RepliesLikeGateway { get; set; }

    /// <summary>Whether batches are released as soon as they arrive.</summary>
    public bool Releases { get; set; } = true;

    /// <summary>The replica that is named as the next proposer; null for none.</summary>
    public ReplicaId? Proposer { get; set; }

    /// <summary>Transforms outgoing signatures.</summary>
    public Func<Signature, Signature> Sign { get; set; } = signature => signature;

    public Func<ReadOnlyMemory<byte>, (Height, ReadOnlyMemory<byte>)?> OnQuery { get; set; } = query => (new Height(7), query);

    /// <summary>Whether the answer to a query may wait for the next one.</summary>
    public Func<ReadOnlyMemory<byte>, bool> IsFollowed { get; set; } = _ => false;

    /// <summary>Transforms the digest in the answer to a linearizable query.</summary>
    public Func<ByteString, ByteString> OnDigest { get; set; } = digest => digest;

    /// <summary>Builds the proofs for a key, signed with the given function; by default the replica has no proofs.</summary>
    public Func<ReadOnlyMemory<byte>, Func<byte[], Signature>, KeyProofs>? OnProof { get; set; }

    /// <summary>If set, the replica denies the next proof request at this height, because the client uses no grant.</summary>
    public Height? DeniesProofAt { get; set; }

    /// <summary>Whether the replica sends proofs for more checkpoints than were requested.</summary>
    public bool Lies { get; set; }

    /// <summary>Receives the action that sends a query's response, and may delay it.</summary>
    public Action<Action> OnAnswer { get; set; } = send => send();

    /// <summary>Whether the replica responds to status requests.</summary>
    public bool SaysStatus { get; set; } = true;

    /// <summary>Called for each status request.</summary>
    public Action? OnStatusAsked { get; set; }

    /// <summary>The height that the replica reports.</summary>
    public Height Height { get; set; } = new(7);

    /// <summary>The time and the member that the replica signs for a receipt, if its epoch has lasting ones.</summary>
    public Origin Origin { get; set; } = new(DateTimeOffset.UnixEpoch.AddYears(60), default);

    /// <summary>Batches that clients sent here.</summary>
    public IReadOnlyCollection<CommandBatch> Received => _received;

    /// <summary>The received batches that were marked as retries.</summary>
    public IReadOnlyCollection<CommandBatch> Retries => _retries;

    public async Task StartAsync(ClientListenerOptions options)
    {
        _signatures = options.Signatures;
        var epochs = new ClientEpochs(() => Chain.Latest, () => Shown?.Invoke() ?? Chain, next => OnProposed(next))
        {
            History = () => Chain,
            Largest = () => Chain.Latest.Limits.MaxBlockBytes < options.Limits.MaxBlockBytes ? options.Limits : Chain.Latest.Limits,
        };
        var addresses = options.Addresses ?? new NodeAddresses(_ => Chain.Latest, TimeProvider.System);
        _listener = await ClientListener.StartAsync(options with { Epochs = epochs, Addresses = addresses }, this);
    }

    /// <summary>Enters a later epoch, possibly with other keys, and notifies its clients.</summary>
    public void Enter(EpochChain chain)
    {
        _chain = chain;
        if (chain.Latest.Find(Replica) is { } described)
            _signer = cluster.SignerOf(described);
        _signatures?.Renew(_signer, chain.Latest.Salvage is null ? _signatures.Verifier : MessageVerifier.Create(chain.Latest, chain.End, clients: new ClientKeys()));
        foreach (var connection in _connections.Keys)
            connection.TellEpoch(chain.Latest.Epoch);
    }

    /// <summary>Answers a batch as if it had just been executed.</summary>
    public void Execute(CommandBatch batch)
    {
        if (Replies)
            Reply(batch.Client, ResultsOf(batch).For(batch));
    }

    /// <summary>Sends signed results to a client.</summary>
    public void Reply(ClientId client, params BatchResults[] results)
    {
        ClientConnection? connection;
        lock (_opening)
        {
            if (!_clients.TryGetValue(client, out connection))
                _early.Add((client, results));
        }

        if (connection is not null)
            Reply(connection, results);
    }

    /// <summary>Sends the same results to every connected client, without a signature.</summary>
    public void ReplyToAll(BatchResults results)
    {
        foreach (var connection in _connections.Keys)
            connection.TrySendResults(WireValues.ToWire(Replica, Epoch.Genesis, [results], Signature.None, next: null));
    }

    public void CloseConnections()
    {
        foreach (var connection in _connections.Keys)
            connection.Close();
    }

    public void Release(CommandBatch batch) => _clients[batch.Client].Release(batch);

    public void Connected(ClientConnection connection)
    {
        _connections[connection] = 0;
        // Like the real gateway: an epoch may have begun between the handshake and the opening of the session.
        connection.TellEpoch(Chain.Latest.Epoch);
        List<(ClientId Client, BatchResults[] Batch)> early;
        lock (_opening)
        {
            _clients[connection.ClientId] = connection;
            early = _early.FindAll(reply => reply.Client == connection.ClientId);
            _early.RemoveAll(early.Contains);
        }

        foreach (var (_, batch) in early)
            Reply(connection, batch);
    }

    public void Submitted(ClientConnection connection, CommandBatch batch)
    {
        _received.Enqueue(batch);
        if (Releases)
            connection.Release(batch);
        OnSubmitted(connection, batch);
    }

    public void Retried(ClientConnection connection, CommandBatch batch)
    {
        _retries.Enqueue(batch);
        Submitted(connection, batch);
    }

    public void Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast)
    {
        try
        {
            if (OnQuery(query) is var (height, result))
                OnAnswer(() => connection.TrySendAnswer(new QueryAnswered(connection, id, height, result) { IsFollowed = IsFollowed(query) }));
        }
        catch (UnauthorizedAccessException denial)
        {
            connection.TrySendQueryReply(id, Height, System.Text.Encoding.UTF8.GetBytes(denial.Message), QueryOutcome.Denied);
        }
        catch (InvalidOperationException)
        {
            connection.TrySendQueryReply(id, Height, default, QueryOutcome.Failed);
        }
    }

    public void QueriedLatest(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast, ByteString digest)
    {
        if (OnQuery(query) is not var (height, result))
            return;
        OnAnswer(() => connection.TrySendAnswer(new QueryAnswered(connection, id, height, result)
        {
            Outcome = height >= atLeast ? QueryOutcome.Answered : QueryOutcome.Behind,
            LatestDigest = OnDigest(digest),
        }));
    }

    public void ProofAsked(ClientConnection connection, long id, ReadOnlyMemory<byte> key, int checkpoints)
    {
        if (DeniesProofAt is { } behind)
        {
            DeniesProofAt = null;
            connection.TrySendQueryReply(id, behind, "no grant"u8.ToArray(), QueryOutcome.Denied);
            return;
        }

        if (OnProof?.Invoke(key, statement => _signer.Sign(statement)) is not { } proofs)
            return;
        while (!Lies && proofs.Proofs.Count > checkpoints)
            proofs.Proofs.RemoveAt(checkpoints);
        connection.TrySendQueryReply(id, Height, proofs.ToByteArray());
    }

    public void StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence)
    {
        OnStatusAsked?.Invoke();
        if (SaysStatus)
            connection.TrySendStatus(id, Status(includeDigest));
    }

    private NodeStatus Status(bool includeDigest) => new()
    {
        Replica = Replica,
        View = new View(11),
        Leader = new ReplicaId(2),
        Committed = Height,
        Executed = Height,
        StateDigest = includeDigest ? Digest.Of([1]) : null,
        Version = "test",
        Uptime = TimeSpan.FromSeconds(3),
        CpuSeconds = 1.5,
    };

    public void Disconnected(ClientConnection connection, ClientDisconnect reason)
    {
        _connections.TryRemove(connection, out _);
        _clients.TryRemove(new KeyValuePair<ClientId, ClientConnection>(connection.ClientId, connection));
    }

    public ValueTask DisposeAsync() => _listener?.DisposeAsync() ?? ValueTask.CompletedTask;

    private BatchResults ResultsOf(CommandBatch batch) =>
        OnExecuted?.Invoke(batch) ?? Results.Of(batch, Apply, Height, origin: Chain.Latest.Limits.Format.HasLastingReceipts ? Origin : null);

    private void Reply(ClientConnection client, params BatchResults[] batch)
    {
        var (chain, of) = (cluster.Genesis.ChainId, batch[0].Client);
        if (RepliesLikeGateway || batch[0].MarkedBatch is not null)
        {
            new ResultSender(new(chain, Chain.Latest.Limits.HistoryId), Chain.Latest.Limits.Format, _signatures!.Signer, Chain.Latest.Epoch, null).Send([.. batch], [client]);
            return;
        }

        var statement = cluster.Genesis.Limits.SignedCommands
            ? SignedBytes.Reply(chain, Chain.Latest.Epoch, Replica, of, BatchResults.ReceiptsOf(batch))
            : SignedBytes.Reply(chain, Replica, of, BatchResults.DigestOf(batch));
        var signature = Sign(_signer.Sign(Chain.Latest.Committee.Scope.Bind(statement)));
        client.TrySendResults(WireValues.ToWire(Replica, Chain.Latest.Epoch, batch, signature, Proposer));
    }
}
