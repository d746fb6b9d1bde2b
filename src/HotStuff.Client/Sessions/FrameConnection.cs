using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// A connection to a replica's client port, for tools that exchange single frames. Unlike <see cref="ReplicaLink"/>, it has no send queue,
/// does not reconnect, and verifies signatures only on request. One send and one receive may be in flight at a time.
/// </summary>
/// <remarks>Failures are <see cref="IOException"/>s, whose message follows the replica's name.</remarks>
internal sealed class FrameConnection(Stream stream) : IAsyncDisposable
{
    private readonly PipeReader _reader = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 64 * 1024, leaveOpen: true));
    private readonly ArrayBufferWriter<byte> _output = new();
    private SequencePosition? _endOfLastFrame;
    private ByteString _nonce = ByteString.Empty;
    private Signed? _lastSigned;

    /// <summary>Why the replica refused the connection; null if it did not.</summary>
    public Refused.Types.Reason? Refusal { get; private set; }

    /// <summary>Called while a frame is incomplete, with the number of its bytes that have arrived.</summary>
    public Action<long>? Receiving { get; set; }

    public static T Parse<T>(MessageParser<T> parser, ReadOnlySequence<byte> message)
        where T : class, IMessage<T> =>
        Frame.TryParse(parser, message, out var parsed) ? parsed : throw ProtocolError();

    /// <summary>Sends Hello, and waits for the Welcome.</summary>
    public async Task<Welcome> GreetAsync(Genesis genesis, ClientId? client, HostRuntime runtime, CancellationToken cancellation)
    {
        _nonce = ConnectionStatements.NewNonce(runtime);
        await SendAsync(FrameType.Hello, HandshakeMessages.Hello(genesis, client, _nonce), cancellation);
        return await ReceiveAsync(Frame.MaxWelcomeBytes, cancellation) switch
        {
            (FrameType.Welcome, var welcome) => Parse(Parsers.Welcome, welcome),
            null => throw new IOException("it closed the connection"),
            _ => throw ProtocolError(),
        };
    }

    public bool IsLastFrameSignedBy(ReplicaId replica, IIdentityKeys keys, ChainId chain) =>
        _lastSigned is { } signed && ConnectionStatements.TryOpen(signed, keys, chain, replica, _nonce, out _, out _);

    public ValueTask SendAsync(FrameType type, IMessage message, CancellationToken cancellation)
    {
        _output.ResetWrittenCount();
        Frame.Write(_output, type, message, message.CalculateSize());
        return stream.WriteAsync(_output.WrittenMemory, cancellation);
    }

    /// <summary>Reads one frame, and unwraps it if it is signed. The message is valid until the next call.</summary>
    /// <returns>Null if the replica has closed the connection.</returns>
    public async Task<(FrameType Type, ReadOnlySequence<byte> Message)?> ReceiveAsync(int maxBytes, CancellationToken cancellation)
    {
        if (_endOfLastFrame is { } end)
            _reader.AdvanceTo(end);
        _endOfLastFrame = null;
        while (true)
        {
            var read = await _reader.ReadAsync(cancellation);
            var buffer = read.Buffer;
            var result = Frame.TryRead(ref buffer, maxBytes, out var type, out var message);
            if (result == FrameRead.Complete)
            {
                _endOfLastFrame = buffer.Start;
                return Unwrap(type, message);
            }

            Receiving?.Invoke(buffer.Length);
            _reader.AdvanceTo(buffer.Start, buffer.End);
            if (result != FrameRead.Incomplete)
                throw ProtocolError();
            if (read.IsCompleted)
                return null;
        }
    }

    /// <summary>Closes the stream. No receive may be in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        await _reader.CompleteAsync();
        await stream.DisposeAsync();
    }

    private static IOException ProtocolError() => new("it sent data that is not the client protocol");

    private (FrameType Type, ReadOnlySequence<byte> Message) Unwrap(FrameType type, ReadOnlySequence<byte> message)
    {
        _lastSigned = type == FrameType.Signed ? Parse(Parsers.Signed, message) : null;
        if (_lastSigned is { } signed)
            (type, message) = ((FrameType)signed.Type, new ReadOnlySequence<byte>(signed.Message.Memory));

        if (type != FrameType.Refused)
            return (type, message);
        Refusal = Parse(Parsers.Refused, message).Reason;
        throw new IOException($"it refused the connection ({Refusal})");
    }
}
