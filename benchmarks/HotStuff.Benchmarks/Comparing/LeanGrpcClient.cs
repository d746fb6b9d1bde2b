using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;

namespace HotStuff.Benchmarks;

/// <summary>
/// Unary gRPC calls with requests below 16 KiB, over the least of HTTP/2 (RFC 9113) that a server accepts. It does not decode responses.
/// A full client would take so much of the shared CPUs that it would slow down the server that it measures.
/// </summary>
internal sealed class LeanGrpcClient : IDisposable
{
    private const int FrameHeaderBytes = 9;
    private const int MessagePrefixBytes = 5;
    private const int MaxFrameBytes = 16 * 1024;
    private const int ReceiveWindow = 1 << 30;
    private const byte EndStream = 1;
    private const byte Ack = 1;
    private const byte EndHeaders = 4;

    private readonly TcpClient _connection = new(AddressFamily.InterNetwork) { NoDelay = true };
    private readonly Channel<bool> _hasOutput = Channel.CreateBounded<bool>(1);
    private readonly Lock _lock = new();
    private readonly Queue<Call> _unsent = new();
    private readonly Dictionary<int, Call> _open = [];
    private readonly ArrayBufferWriter<byte> _output = new();
    private int _nextStream = 1;
    private int _sendWindow = ushort.MaxValue;
    private int _received;
    private Exception? _failure;

    public LeanGrpcClient(int port)
    {
        _connection.Connect(IPAddress.Loopback, port);
        _output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Append(Frame.Settings, flags: 0, stream: 0, []);
        AppendWindow(ReceiveWindow);
        _ = FailCallsAfterAsync(Task.WhenAny(SendAsync(), ReceiveAsync()).Unwrap());
    }

    private enum Frame : byte { Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, WindowUpdate = 8 }

    /// <summary>The request headers of a method, with names from the static table of RFC 7541.</summary>
    public static byte[] HeadersOf(string path)
    {
        const byte MethodPost = 0x83, SchemeHttp = 0x86, Authority = 1, Path = 4;
        byte[] contentType = [15, 16];
        return [MethodPost, SchemeHttp, Authority, .. Text("localhost"), Path, .. Text(path), .. contentType, .. Text("application/grpc")];

        static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
    }

    public Task CallAsync(byte[] headers, IMessage request)
    {
        var call = new Call(headers, new byte[MessagePrefixBytes + request.CalculateSize()]);
        BinaryPrimitives.WriteInt32BigEndian(call.Body.AsSpan(1), call.Body.Length - MessagePrefixBytes);
        request.WriteTo(call.Body.AsSpan(MessagePrefixBytes));
        lock (_lock)
        {
            if (_failure is not null)
                return Task.FromException(_failure);
            _unsent.Enqueue(call);
            OpenStreams();
        }

        return call.Task;
    }

    public void Dispose() => _connection.Dispose();

    private void OpenStreams()
    {
        for (; _unsent.TryPeek(out var call) && call.Body.Length <= _sendWindow; _nextStream += 2)
        {
            _open.Add(_nextStream, _unsent.Dequeue());
            _sendWindow -= call.Body.Length;
            Append(Frame.Headers, EndHeaders, _nextStream, call.Headers);
            Append(Frame.Data, EndStream, _nextStream, call.Body);
        }
    }

    private void AppendWindow(int bytes) =>
        Append(Frame.WindowUpdate, flags: 0, stream: 0, BitConverter.GetBytes(IPAddress.HostToNetworkOrder(bytes)));

    private void Append(Frame type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        _hasOutput.Writer.TryWrite(item: true);
        var header = _output.GetSpan(FrameHeaderBytes);
        BinaryPrimitives.WriteInt32BigEndian(header, (payload.Length << 8) | (byte)type);
        header[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], stream);
        _output.Advance(FrameHeaderBytes);
        _output.Write(payload);
    }

    private async Task SendAsync()
    {
        await foreach (var _ in _hasOutput.Reader.ReadAllAsync())
        {
            byte[] bytes;
            lock (_lock)
            {
                bytes = _output.WrittenSpan.ToArray();
                _output.ResetWrittenCount();
            }

            await _connection.GetStream().WriteAsync(bytes);
        }
    }

    private async Task ReceiveAsync()
    {
        await using var input = new BufferedStream(_connection.GetStream(), 4 * MaxFrameBytes);
        var (header, payload) = (new byte[FrameHeaderBytes], new byte[MaxFrameBytes]);
        while (true)
        {
            await input.ReadExactlyAsync(header);
            var length = BinaryPrimitives.ReadInt32BigEndian(header) >> 8;
            await input.ReadExactlyAsync(payload.AsMemory(0, length));
            var stream = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5));
            Handle((Frame)header[3], header[4], stream, payload.AsSpan(0, length))?.End();
        }
    }

    /// <summary>Returns the call that the frame ends.</summary>
    private Call? Handle(Frame type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            switch (type)
            {
                case Frame.Data:
                    _open[stream].HasResponse = true;
                    if ((_received += payload.Length) > ReceiveWindow / 2)
                        AppendWindow(Interlocked.Exchange(ref _received, 0));
                    break;
                case Frame.Headers when (flags & EndStream) != 0:
                case Frame.Reset:
                    return _open.Remove(stream, out var call) ? call : null;
                case Frame.Settings or Frame.Ping when flags != Ack:
                    Append(type, Ack, stream: 0, type == Frame.Ping ? payload : []);
                    break;
                case Frame.WindowUpdate when stream == 0:
                    _sendWindow += BinaryPrimitives.ReadInt32BigEndian(payload);
                    OpenStreams();
                    break;
            }

            return null;
        }
    }

    private async Task FailCallsAfterAsync(Task connection)
    {
        await connection.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _hasOutput.Writer.Complete();
        lock (_lock)
        {
            _failure = new IOException("the gRPC connection ended", connection.Exception);
            foreach (var call in _unsent.Concat(_open.Values))
                call.TrySetException(_failure);
        }
    }

    private sealed class Call(byte[] headers, byte[] body) : TaskCompletionSource
    {
        public byte[] Headers => headers;

        public byte[] Body => body;

        /// <summary>A unary call that fails gets only trailers.</summary>
        public bool HasResponse { get; set; }

        public void End() => _ = HasResponse ? TrySetResult() : TrySetException(new IOException("the server refused a gRPC call"));
    }
}
