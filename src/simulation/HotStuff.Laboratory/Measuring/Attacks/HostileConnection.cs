using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Laboratory;

/// <summary>
/// A session at one gateway that can send arbitrary batches. It reads all responses, to stay connected, and verifies none.
/// </summary>
internal sealed class HostileConnection(Stream stream) : IAsyncDisposable
{
    // A flood should block on the gateway, and not fill the kernel's buffers first.
    private const int SendBufferBytes = 64 * 1024;

    // Gateways give each address a share, so the attacker must not use the honest clients' address. Linux has all of 127.0.0.0/8.
    private static readonly IPAddress OwnAddress = OperatingSystem.IsLinux() ? IPAddress.Parse("127.0.0.2") : IPAddress.Loopback;

    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly byte[] _header = new byte[Frame.HeaderSize];
    private Task _reading = Task.CompletedTask;
    private long _height;
    private long _awaited;
    private uint _retryAfterMs;

    public Welcome Welcome { get; private set; } = new();

    /// <summary>The highest executed height that the gateway has reported.</summary>
    public long Height => Volatile.Read(ref _height);

    /// <summary>The first sequence number of the batch whose results are awaited. It becomes 0 when they arrive.</summary>
    public long Awaited
    {
        get => Volatile.Read(ref _awaited);
        set => Volatile.Write(ref _awaited, value);
    }

    public static async Task<HostileConnection> OpenAsync(
        Genesis genesis, Validator gateway, ClientSigner signer, bool usesTls, CancellationToken cancellation)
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
            socket.Bind(new IPEndPoint(OwnAddress, 0));
            await socket.ConnectAsync(IPAddress.Loopback, gateway.Address.Ports.Client, cancellation);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (usesTls)
            {
                var check = new CertificateCheck(genesis.ChainId, gateway.Replica, (_, _, _) => true, TimeProvider.System);
                stream = await ReplicaTls.ConnectAsync(stream, check, own: null, cancellation);
            }

            var connection = new HostileConnection(stream);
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
    public ValueTask SubmitAsync(CommandSegment batch, CancellationToken cancellation) =>
        SendAsync(FrameType.Submit, new Submit { Segment = UnsafeByteOperations.UnsafeWrap(batch.Encoded) }, cancellation);

    /// <summary>Waits for the retry delay of the latest rejection since the last call, if any.</summary>
    public Task PauseIfOverloadedAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(Interlocked.Exchange(ref _retryAfterMs, 0)), cancellation);

    public async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync();
        await _reading;
    }

    private async Task OpenSessionAsync(Genesis genesis, ReplicaId replica, ClientSigner signer, CancellationToken cancellation)
    {
        var hello = new ClientProtocol.Hello
        {
            ProtocolVersion = Frame.VersionOf(genesis.Limits),
            ChainId = WireValues.ToWire(genesis.ChainId),
            Nonce = ConnectionStatements.NewNonce(HostRuntime.Default),
        };
        await SendAsync(FrameType.Hello, hello, cancellation);
        if (await ReceiveAsync(cancellation) is not (FrameType.Welcome, var welcome))
            throw new IOException($"{replica} refused the connection");
        Welcome = Welcome.Parser.ParseFrom(welcome);
        NoteHeight(Welcome.Height);
        var statement = ConnectionStatements.OpenSession(genesis.ChainId, replica, signer.Client, Welcome.Nonce);
        var open = new OpenSession
        {
            ClientId = WireValues.ToWire(signer.Client),
            SessionKey = UnsafeByteOperations.UnsafeWrap(signer.PublicKey),
            Signature = UnsafeByteOperations.UnsafeWrap(signer.Sign(statement).Bytes),
        };
        await SendAsync(FrameType.OpenSession, open, cancellation);
        _reading = ReadAsync(cancellation);
    }

    private ValueTask SendAsync(FrameType type, IMessage message, CancellationToken cancellation)
    {
        _output.ResetWrittenCount();
        Frame.Write(_output, type, message, message.CalculateSize());
        return stream.WriteAsync(_output.WrittenMemory, cancellation);
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                var (type, message) = await ReceiveAsync(cancellation);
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
        foreach (var result in replies.Segments)
        {
            NoteHeight(result.Height);
            Interlocked.CompareExchange(ref _awaited, 0, (long)result.FirstSequence);
        }
    }

    private void NoteHeight(ulong height) => Volatile.Write(ref _height, Math.Max(_height, WireValues.Height(height).Number));

    /// <summary>Reads one frame, and unwraps it if it is signed.</summary>
    private async Task<(FrameType Type, ByteString Message)> ReceiveAsync(CancellationToken cancellation)
    {
        await stream.ReadExactlyAsync(_header, cancellation);
        if (BinaryPrimitives.ReadInt32BigEndian(_header) is not (> 0 and <= Frame.MaxReplyBytes and var length))
            throw new IOException("the gateway sent a frame of an invalid length");
        var message = new byte[length - 1];
        await stream.ReadExactlyAsync(message, cancellation);
        if ((FrameType)_header[^1] is var type && type != FrameType.Signed)
            return (type, UnsafeByteOperations.UnsafeWrap(message));
        var signed = Signed.Parser.ParseFrom(message);
        return ((FrameType)signed.Type, signed.Message);
    }
}
