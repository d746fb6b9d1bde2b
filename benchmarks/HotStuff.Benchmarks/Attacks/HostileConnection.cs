using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Benchmarks;

/// <summary>
/// A session at one gateway that can send arbitrary batches. It reads all responses, to stay connected, and verifies none.
/// </summary>
internal sealed class HostileConnection(Stream stream, FrameConnection frames) : IAsyncDisposable
{
    // A flood should block on the gateway, and not fill the kernel's buffers first.
    private const int SendBufferBytes = 64 * 1024;

    private Task _reading = Task.CompletedTask;
    private long _height;
    private long _awaited;
    private long _responses;
    private uint _retryAfterMs;

    public Welcome Welcome { get; private set; } = new();

    /// <summary>The highest executed height that the gateway has reported.</summary>
    public long Height => Volatile.Read(ref _height);

    /// <summary>The number of batches whose results have arrived.</summary>
    public long Responses => Volatile.Read(ref _responses);

    /// <summary>The first sequence number of the batch whose results are awaited. It becomes 0 when they arrive.</summary>
    public long Awaited
    {
        get => Volatile.Read(ref _awaited);
        set => Volatile.Write(ref _awaited, value);
    }

    public static async Task<HostileConnection> OpenAsync(
        Genesis genesis, Validator gateway, IPAddress source, ClientSigner signer, bool usesTls, CancellationToken cancellation)
    {
        // Without lingering, the kernel drops the unread part of a flood when the connection is closed.
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            SendBufferSize = SendBufferBytes,
            LingerState = new LingerOption(enable: true, seconds: 0),
        };
        try
        {
            socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(IPAddress.Loopback, gateway.Address.Ports.Client, cancellation);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (usesTls)
            {
                var check = new CertificateCheck(genesis.ChainId, gateway.Replica, (_, _, _) => true, TimeProvider.System);
                stream = await ReplicaTls.ConnectAsync(stream, check, own: null, cancellation);
            }

            var connection = new HostileConnection(stream, new FrameConnection(stream));
            await connection.OpenSessionAsync(genesis, gateway.Replica, signer, cancellation);
            return connection;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <exception cref="IOException">The gateway has closed the connection.</exception>
    public ValueTask SubmitAsync(CommandBatch batch, CancellationToken cancellation) =>
        frames.SendAsync(FrameType.Submit, new Submit { Batch = UnsafeByteOperations.UnsafeWrap(batch.Encoded) }, cancellation);

    public ValueTask QueryAsync(long id, byte[] query, CancellationToken cancellation) => frames.SendAsync(
        FrameType.QueryRequest, new QueryRequest { Id = (ulong)id, Query = UnsafeByteOperations.UnsafeWrap(query) }, cancellation);

    /// <summary>Waits for the retry delay of the latest rejection since the last call, if any.</summary>
    public Task PauseIfOverloadedAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(Interlocked.Exchange(ref _retryAfterMs, 0)), cancellation);

    public async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync();
        await _reading;
        await frames.DisposeAsync();
    }

    private async Task OpenSessionAsync(Genesis genesis, ReplicaId replica, ClientSigner signer, CancellationToken cancellation)
    {
        Welcome = await frames.GreetAsync(genesis, client: null, HostRuntime.Default, cancellation);
        NoteHeight(Welcome.Height);
        var open = HandshakeMessages.OpenSession(genesis.ChainId, replica, signer, Welcome.Nonce);
        await frames.SendAsync(FrameType.OpenSession, open, cancellation);
        _reading = ReadAsync(cancellation);
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        try
        {
            while (await frames.ReceiveAsync(Frame.MaxReplyBytes, cancellation) is var (type, message))
            {
                if (type == FrameType.Rejected)
                    OnRejected(Rejected.Parser.ParseFrom(message));
                else if (type == FrameType.Replies)
                    OnReplies(Replies.Parser.ParseFrom(message));
            }
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The connection has ended. The next write fails too, and reports it.
        }
    }

    private void OnRejected(Rejected rejected)
    {
        NoteHeight(rejected.Height);
        Volatile.Write(ref _retryAfterMs, rejected.RetryAfterMs);
    }

    private void OnReplies(Replies replies)
    {
        foreach (var result in replies.Batches)
        {
            NoteHeight(result.Height);
            Interlocked.Increment(ref _responses);
            Interlocked.CompareExchange(ref _awaited, 0, (long)result.FirstSequence);
        }
    }

    private void NoteHeight(ulong height) => Volatile.Write(ref _height, Math.Max(_height, WireValues.Height(height).Number));
}
