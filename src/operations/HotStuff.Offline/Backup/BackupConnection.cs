using System.Buffers;
using System.IO.Pipelines;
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

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    private readonly ReplicaDialer _dialer = new(
        options.Tls,
        options.Genesis,
        epoch.Committee.Contains(replica.Replica) ? epoch.Identities : epoch.ObserverIdentities!,
        options.TimeProvider,
        options.Runtime);

    private (Stream Stream, PipeReader Reader)? _open;

    public ReplicaId Replica => replica.Replica;

    /// <summary>Whether the replica has refused the key, so that a retry is useless.</summary>
    public bool IsDenied { get; private set; }

    /// <summary>Connects if necessary, and returns one reply per request.</summary>
    public async Task<List<BackupReply>> AskAsync(IReadOnlyList<BackupRequest> requests, CancellationToken cancellation)
    {
        try
        {
            if (_open is null)
                await WithinAsync(ConnectTimeout, OpenAsync, cancellation);
            List<BackupReply> replies = [];
            for (var sent = 0; replies.Count < requests.Count;)
            {
                await WithinAsync(ReplyTimeout, async timeout =>
                {
                    for (; sent < Math.Min(requests.Count, replies.Count + MaxInFlight); sent++)
                        await SendAsync(FrameType.BackupRequest, requests[sent], timeout);
                    replies.Add(await ReceiveAsync(timeout));
                }, cancellation);
            }

            return replies;
        }
        catch (Exception problem)
        {
            await DisposeAsync();
            if (problem is System.Net.Sockets.SocketException)
                throw new IOException(problem.Message, problem);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_open is not var (stream, reader))
            return;
        _open = null;
        await reader.CompleteAsync();
        await stream.DisposeAsync();
    }

    private async Task WithinAsync(TimeSpan bound, Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        using var deadline = new Deadline(bound, options.TimeProvider, cancellation);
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
        var wasTlsRequired = _dialer.IsTlsRequired;
        try
        {
            await AuthenticateAsync(cancellation);
        }
        catch (IOException) when (_dialer.IsTlsRequired != wasTlsRequired)
        {
            await DisposeAsync();
            await AuthenticateAsync(cancellation);
        }
    }

    private async Task AuthenticateAsync(CancellationToken cancellation)
    {
        var stream = await _dialer.ConnectAsync(replica, cancellation);
        _open = (stream, PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 64 * 1024, leaveOpen: true)));
        if (_dialer.Doubt is { } doubt)
            throw new IOException($"it {doubt}");
        var chain = options.Genesis.ChainId;
        var hello = new HotStuff.ClientProtocol.Hello
        {
            ProtocolVersion = Frame.VersionOf(options.Genesis.Limits),
            ChainId = WireValues.ToWire(chain),
            ClientId = WireValues.ToWire(new ClientId(options.Runtime.RandomNumber())),
            Nonce = ConnectionStatements.NewNonce(options.Runtime),
        };
        await SendAsync(FrameType.Hello, hello, cancellation);
        await SendAsync(FrameType.BackupRequest, new BackupRequest { Kind = BackupRequest.Types.Kind.Challenge }, cancellation);
        if ((await ReceiveAsync(cancellation)).Parts is not [{ Length: ConnectionStatements.NonceSize } nonce])
            throw new IOException("it sent an invalid challenge");
        var proof = new BackupRequest
        {
            Kind = BackupRequest.Types.Kind.Authenticate,
            Subject = UnsafeByteOperations.UnsafeWrap(key.PublicKey),
            Argument = UnsafeByteOperations.UnsafeWrap(key.Sign(ConnectionStatements.ReadBackup(chain, Replica, nonce)).Bytes),
        };
        await SendAsync(FrameType.BackupRequest, proof, cancellation);
        await ReceiveAsync(cancellation);
    }

    private async Task SendAsync(FrameType type, IMessage message, CancellationToken cancellation)
    {
        var frame = new ArrayBufferWriter<byte>();
        Frame.Write(frame, type, message, message.CalculateSize());
        await _open!.Value.Stream.WriteAsync(frame.WrittenMemory, cancellation);
    }

    private async Task<BackupReply> ReceiveAsync(CancellationToken cancellation)
    {
        var reader = _open!.Value.Reader;
        while (true)
        {
            var read = await reader.ReadAsync(cancellation);
            var buffer = read.Buffer;
            var reply = TakeReply(ref buffer);
            reader.AdvanceTo(buffer.Start, reply is null ? buffer.End : buffer.Start);
            if (reply is { IsDenied: true })
            {
                IsDenied = true;
                throw new IOException("it does not accept this key");
            }

            if (reply is not null)
                return reply;
            if (read.IsCompleted)
                throw new IOException("it closed the connection, as binaries without support for backups do");
        }
    }

    /// <summary>Skips the frames that a replica sends to every client.</summary>
    private BackupReply? TakeReply(ref ReadOnlySequence<byte> buffer)
    {
        FrameRead read;
        while ((read = Frame.TryRead(ref buffer, MaxReplyBytes, out var type, out var message)) == FrameRead.Complete)
        {
            if (type == FrameType.BackupReply && Frame.TryParse(Parsers.BackupReply, message, out var reply))
                return reply;
            if (type == FrameType.Refused && Frame.TryParse(Parsers.Refused, message, out var refused))
            {
                _dialer.IsTlsRequired |= refused.Reason == Refused.Types.Reason.TlsRequired;
                throw new IOException($"it refused the connection ({refused.Reason})");
            }
        }

        return read == FrameRead.Incomplete ? null : throw new IOException("it sent data that is not the client protocol");
    }
}
