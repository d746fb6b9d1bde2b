using Google.Protobuf;
using HotStuff.Client;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>The key with which a reader of backups authenticates: a replica's identity key, or a client key.</summary>
internal sealed record BackupKey(ReadOnlyMemory<byte> PublicKey, Func<byte[], Signature> Sign)
{
    public static BackupKey Of(ReplicaSigner keys) => new(Convert.FromHexString(keys.IdentityKey), statement => keys.Sign(statement));
}

/// <summary>A connection that reads a backup from one replica's client port. Its replies are untrusted.</summary>
/// <remarks>Failures are <see cref="IOException"/>s, whose message follows the replica's name.</remarks>
internal sealed class BackupConnection(ClientOptions options, EpochConfiguration epoch, Validator replica, BackupKey key) : IAsyncDisposable
{
    private const int MaxInFlight = 8;

    // One block of the largest size.
    private const int MaxReplyBytes = Frame.MaxReplyBytes + (1024 * 1024);

    // A reply gets another timeout for each such part, because a large block takes minutes on a narrow link that is shared.
    private const int BytesPerTimeout = 1024 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    private readonly ReplicaDialer _dialer = new(
        options.Tls,
        options.Genesis,
        epoch.Committee.Contains(replica.Replica) ? epoch.Identities : epoch.ObserverIdentities!,
        options.TimeProvider,
        options.Runtime);

    private FrameConnection? _open;

    public ReplicaId Replica => replica.Replica;

    /// <summary>Whether the replica has refused the key, so that a retry is useless.</summary>
    public bool IsDenied { get; private set; }

    /// <summary>Returns one reply per request.</summary>
    public async Task<List<BackupReply>> AskAsync(IReadOnlyList<BackupRequest> requests, CancellationToken cancellation)
    {
        List<BackupReply> replies = [];
        for (var sent = 0; replies.Count < requests.Count;)
        {
            await ExchangeAsync(async timeout =>
            {
                for (; sent < Math.Min(requests.Count, replies.Count + MaxInFlight); sent++)
                    await SendAsync(requests[sent], timeout);
                replies.Add(await ReceiveAsync(timeout));
            }, cancellation);
        }

        return replies;
    }

    /// <summary>Adds the epochs that this node proves, and returns its status.</summary>
    public async Task<NodeStatus> AskStatusAsync(ArchiveProofs proofs, CancellationToken cancellation)
    {
        NodeStatus? status = null;
        await ExchangeAsync(async timeout =>
        {
            for (Epoch? known = null; known != proofs.History.LatestEpoch;)
            {
                known = proofs.History.LatestEpoch;
                await _open!.SendAsync(FrameType.HandoversRequest, new HandoversRequest { Since = (ulong)known.Value.Number }, timeout);
                var handovers = await ReceiveAsync(FrameType.Handovers, Parsers.Handovers, timeout);
                if (handovers.Encoded.Any(encoded => proofs.Follow(encoded.Memory) is null))
                    throw new IOException("it sent an invalid proof of an epoch");
            }

            await _open!.SendAsync(FrameType.StatusRequest, new StatusRequest(), timeout);
            status = WireValues.Status(Replica, await ReceiveAsync(FrameType.StatusReply, Parsers.StatusReply, timeout));
        }, cancellation);
        return status!;
    }

    public async ValueTask DisposeAsync()
    {
        if (_open is not { } open)
            return;
        _open = null;
        await open.DisposeAsync();
    }

    /// <summary>Connects if necessary, and closes the connection if the exchange fails.</summary>
    private async Task ExchangeAsync(Func<CancellationToken, Task> exchange, CancellationToken cancellation)
    {
        try
        {
            if (_open is null)
                await WithinAsync(ConnectTimeout, OpenAsync, cancellation);
            await WithinAsync(ReplyTimeout, exchange, cancellation);
        }
        catch (Exception problem)
        {
            await DisposeAsync();
            if (problem is System.Net.Sockets.SocketException)
                throw new IOException(problem.Message, problem);
            throw;
        }
    }

    private async Task WithinAsync(TimeSpan bound, Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        using var deadline = new Deadline(bound, options.TimeProvider, cancellation);
        var parts = 0L;
        _open?.Receiving = bytes =>
        {
            // Only the longest frame counts, so a faulty replica cannot restart the wait with further frames.
            for (; parts < bytes / BytesPerTimeout; parts++)
                deadline.Restart(bound);
        };
        try
        {
            await work(deadline.Token);
        }
        catch (OperationCanceledException timeout) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"no response within {bound.TotalSeconds:0} s", timeout);
        }
    }

    private async Task OpenAsync(CancellationToken cancellation)
    {
        try
        {
            await AuthenticateAsync(cancellation);
        }
        catch (IOException) when (_open?.Refusal == Refused.Types.Reason.TlsRequired && !_dialer.IsTlsRequired)
        {
            _dialer.IsTlsRequired = true;
            await DisposeAsync();
            await AuthenticateAsync(cancellation);
        }
    }

    private async Task AuthenticateAsync(CancellationToken cancellation)
    {
        _open = new FrameConnection(await _dialer.ConnectAsync(replica, cancellation));
        if (_dialer.Doubt is { } doubt)
            throw new IOException($"it {doubt}");
        var chain = options.Genesis.ChainId;
        await _open.GreetAsync(options.Genesis, new ClientId(options.Runtime.RandomNumber()), options.Runtime, cancellation);
        await SendAsync(new BackupRequest { Kind = BackupRequest.Types.Kind.Challenge }, cancellation);
        if ((await ReceiveAsync(cancellation)).Parts is not [{ Length: ConnectionStatements.NonceSize } nonce])
            throw new IOException("it sent an invalid challenge");
        var proof = new BackupRequest
        {
            Kind = BackupRequest.Types.Kind.Authenticate,
            Subject = UnsafeByteOperations.UnsafeWrap(key.PublicKey),
            Argument = UnsafeByteOperations.UnsafeWrap(key.Sign(ConnectionStatements.ReadBackup(chain, Replica, nonce)).Bytes),
        };
        await SendAsync(proof, cancellation);
        await ReceiveAsync(cancellation);
    }

    private ValueTask SendAsync(BackupRequest request, CancellationToken cancellation) =>
        _open!.SendAsync(FrameType.BackupRequest, request, cancellation);

    private async Task<BackupReply> ReceiveAsync(CancellationToken cancellation)
    {
        var reply = await ReceiveAsync(FrameType.BackupReply, Parsers.BackupReply, cancellation);
        IsDenied |= reply.IsDenied;
        return reply.IsDenied ? throw new IOException("it does not accept this key") : reply;
    }

    private async Task<T> ReceiveAsync<T>(FrameType expected, MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        while (await _open!.ReceiveAsync(MaxReplyBytes, cancellation) is var (type, message))
        {
            // A replica sends some frames to every client.
            if (type == expected)
                return FrameConnection.Parse(parser, message);
        }

        throw new IOException("it closed the connection");
    }
}
