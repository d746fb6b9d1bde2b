using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests.Support;

/// <summary>A connection to a listener on which a test can send arbitrary frames.</summary>
internal sealed class RawClient : IDisposable
{
    private static int _lastId = 100;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private ReadOnlySequence<byte> _unread;
    private (ChainId Chain, ClientSigner Signer)? _session;

    public ClientId ClientId { get; private set; } = new((UInt128)Interlocked.Increment(ref _lastId));

    /// <summary>The key of the session, where clients sign their commands.</summary>
    public ClientSigner? Signer { get; private set; }

    public static async Task<RawClient> ConnectAsync(ClientListener listener, string from = "127.0.0.1")
    {
        var client = new RawClient();
        client._socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await client._socket.ConnectAsync(listener.LocalEndPoint);
        return client;
    }

    /// <summary>Connects, and sends a valid Hello.</summary>
    public static async Task<RawClient> GreetAsync(ClientListener listener, ChainId chain, string from = "127.0.0.1", ulong? id = null)
    {
        var sent = listener.BytesSent;
        var client = await ConnectAsync(listener, from);
        if (id is { } given)
            client.ClientId = new ClientId(given);
        await client.SendAsync(FrameType.Hello, client.Hello(chain));
        Assert.Equal(FrameType.Welcome, (await client.ReceiveAsync())?.Type);

        // The replica's thread may lag behind the client's: until it has counted the welcome as sent, it treats the client as one that does
        // not read.
        await Eventually.Holds(() => listener.BytesSent > sent, "the welcome to be counted as sent");
        return client;
    }

    /// <summary>Connects to replica 0, and completes the handshake of the cluster's kind of chain.</summary>
    public static async Task<RawClient> GreetAsync(FakeCluster cluster, string from = "127.0.0.1")
    {
        var (listener, chain) = (cluster[0].Listener, cluster.Genesis.ChainId);
        if (!cluster.Genesis.Limits.SignedCommands)
            return await GreetAsync(listener, chain, from);
        var signer = ClientSigner.Create(chain, Height.Genesis);
        var client = await OpenAsync(listener, cluster[0].Replica, chain, signer, from);
        client._session = (chain, signer);

        // OpenSession has no response, but a replica handles a connection's frames in order.
        await client.SendAsync(FrameType.StatusRequest, new StatusRequest());
        Assert.Equal(FrameType.StatusReply, (await client.ReceiveAsync())?.Type);
        await Eventually.Holds(() => listener.BytesQueued == 0, "the response to be counted as sent");
        return client;
    }

    /// <summary>Connects to a replica whose clients sign their commands, and opens a session.</summary>
    public static async Task<RawClient> OpenAsync(
        ClientListener listener, ReplicaId replica, ChainId chain, ClientSigner signer, string from = "127.0.0.1")
    {
        var client = await ConnectAsync(listener, from);
        var nonce = await client.GreetSignedAsync(chain);
        await client.SendAsync(FrameType.OpenSession, Open(replica, chain, signer, nonce));
        (client.Signer, client.ClientId) = (signer, signer.Client);
        return client;
    }

    /// <summary>Sends the Hello of a client that signs its commands, and returns the replica's nonce.</summary>
    public async Task<ByteString> GreetSignedAsync(ChainId chain)
    {
        await SendAsync(FrameType.Hello, SignedHello(chain));
        var (type, message) = (await ReceiveAsync())!.Value;
        Assert.Equal(FrameType.Signed, type);
        return Welcome.Parser.ParseFrom(Signed.Parser.ParseFrom(message).Message).Nonce;
    }

    public static OpenSession Open(ReplicaId replica, ChainId chain, ClientSigner signer, ByteString nonce) => new()
    {
        ClientId = WireValues.ToWire(signer.Client),
        SessionKey = ByteString.CopyFrom(signer.PublicKey.Span),
        Signature = ByteString.CopyFrom(signer.Sign(ConnectionStatements.OpenSession(chain, replica, signer.Client, nonce)).Bytes.Span),
    };

    public static byte[] Encode(FrameType type, IMessage message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Frame.Write(bytes, type, message, message.CalculateSize());
        return bytes.WrittenSpan.ToArray();
    }

    public Hello Hello(ChainId chain) => new()
    {
        ProtocolVersion = Frame.ProtocolVersion,
        ChainId = WireValues.ToWire(chain),
        ClientId = WireValues.ToWire(ClientId),
    };

    public Hello Hello(Genesis genesis) => genesis.Limits.SignedCommands ? SignedHello(genesis.ChainId) : Hello(genesis.ChainId);

    public CommandBatch Batch(long first, params byte[][] commands)
    {
        var batch = commands.Select(command => (ReadOnlyMemory<byte>)command).ToArray();
        return _session is var (chain, signer)
            ? CommandBatch.Create(chain, signer, first, new Height(1_000_000), batch)
            : CommandBatch.Create(ClientId, first, batch);
    }

    public Task SendAsync(FrameType type, IMessage message) => SendAsync(Encode(type, message));

    public Task SendAsync(CommandBatch batch) => SendAsync(FrameType.Submit, new Submit { Batch = ByteString.CopyFrom(batch.Encoded.Span) });

    public async Task SendAsync(byte[] bytes)
    {
        try
        {
            for (var rest = bytes.AsMemory(); !rest.IsEmpty;)
                rest = rest[await _socket.SendAsync(rest)..];
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.Shutdown or SocketError.ConnectionReset)
        {
            // The replica may end the connection before a test has sent everything. ReceiveAsync reports the end.
        }
    }

    /// <summary>The next frame, without its signed envelope after GreetAsync; null when the connection has ended.</summary>
    public async Task<(FrameType Type, byte[] Message)?> ReceiveAsync()
    {
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var buffer = new byte[4096];
        while (true)
        {
            if (Frame.TryRead(ref _unread, Frame.MaxReplyBytes, out var type, out var message) == FrameRead.Complete)
                return type == FrameType.Signed && _session is not null ? Unwrap(message) : (type, message.ToArray());

            try
            {
                var read = await _socket.ReceiveAsync(buffer, deadline.Token);
                if (read == 0)
                    return null;
                _unread = new ReadOnlySequence<byte>([.. _unread.ToArray(), .. buffer.AsSpan(0, read)]);
            }
            catch (SocketException)
            {
                return null;
            }
        }
    }

    /// <summary>The next frame, which must be of this type.</summary>
    public async Task<T> ReceiveAsync<T>(FrameType expected, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var frame = await ReceiveAsync();
        Assert.Equal(expected, frame?.Type);
        return parser.ParseFrom(frame!.Value.Message);
    }

    /// <summary>Reads until the connection ends.</summary>
    public async Task EndAsync()
    {
        while (await ReceiveAsync() is not null)
        {
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _session?.Signer.Dispose();
    }

    private static (FrameType, byte[]) Unwrap(ReadOnlySequence<byte> envelope)
    {
        var signed = Signed.Parser.ParseFrom(envelope);
        return ((FrameType)signed.Type, signed.Message.ToByteArray());
    }

    private static Hello SignedHello(ChainId chain) => new()
    {
        ProtocolVersion = Frame.SignedProtocolVersion,
        ChainId = WireValues.ToWire(chain),
        Nonce = ConnectionStatements.NewNonce(HostRuntime.Default),
    };
}
