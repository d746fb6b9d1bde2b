using System.Buffers;
using System.Buffers.Binary;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Network;

/// <summary>A framed TCP connection that owns its stream.</summary>
internal sealed class SocketConnection : ConnectionHandle
{
    public const int HeaderSize = sizeof(int);

    // Most blocks leave in one write.
    private const int PieceBytes = 1024 * 1024;

    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(200);

    private readonly Stream _stream;
    private readonly SocketTransport _transport;
    private readonly FrameReader _reader;
    private readonly SendQueue _sender;
    private readonly Task _sending;
    private readonly DelayLine? _line;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isClosing;
    private volatile bool _isTrusted;

    public SocketConnection(SecuredConnection secured, Address local, Address remote, SocketTransport transport)
        : base(local, remote)
    {
        _stream = secured.Stream!;
        Peer = secured.Peer;
        IsStranger = secured.IsStranger;
        _transport = transport;
        _reader = new FrameReader(PrefixUpTo((int)transport.MaximumPayloadBytes), transport.LongestNow);
        _sender = new SendQueue(transport.MaxQueuedBytes, PieceBytes) { AcceptsOneOversized = true };
        _sending = SendAsync();
        if (transport.Delay > TimeSpan.Zero)
            _line = new DelayLine(transport.Delay, transport.MaxQueuedBytes, TimeProvider.System, frame => Send(new([], frame, [])));
        // Reading must not start on the registering actor's thread.
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>The replica authenticated by certificate, if any.</summary>
    public ReplicaId? Peer { get; }

    public bool IsStranger { get; }

    /// <summary>Whether it is exempt from eviction: outbound or authenticated.</summary>
    public bool IsTrusted => _isTrusted;

    public bool IsClosing => Volatile.Read(ref _isClosing) != 0;

    public long WaitingBytes => _sender.QueuedBytes;

    /// <summary>DotNetty's framing.</summary>
    public static LengthPrefix PrefixUpTo(int maxFrameBytes) => new(HeaderSize, 1, maxFrameBytes, IsLittleEndian: true);

    /// <summary>Sends without blocking; false once closed.</summary>
    /// <remarks>Dropped frames are reported as sent, because Akka's EndpointWriter would buffer them without bound.</remarks>
    public override bool Write(ByteString payload) => Write([], payload.Span, []);

    public bool Write(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        if (_line is null)
            return Send(new Outgoing(head, body, tail));
        var held = _line.TryAdd([.. head, .. body, .. tail]);
        if (held == Sent.QueueFull)
            _transport.Counters.CountUnsent();
        return held != Sent.Ended;
    }

    public void Trust() => _isTrusted = true;

    public Task CloseAsync()
    {
        Close();
        return _closed.Task;
    }

    public async Task RunAsync()
    {
        // Close ends this task.
        _ = _line?.RunAsync();
        var listener = await ReadHandlerSource.Task;
        Action deliver = () => Deliver(listener);
        try
        {
            while (!_reader.IsBroken && await _stream.ReadAsync(_reader.Free) is > 0 and var received)
            {
                _reader.Advance(received);
                _transport.Counters.CountReceived(received);
                InlineTurns.Read(deliver);
                if (_reader.HasDropped())
                    _transport.Log.Refuse(TransportRefusal.FrameLength, RemoteAddress);
            }

            if (_reader.IsBroken)
                _transport.Log.Refuse(TransportRefusal.FrameLength, RemoteAddress);
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // Either side closed the connection.
        }
        finally
        {
            Close();
            listener.Notify(new Disassociated(DisassociateInfo.Unknown));
        }
    }

    private void Deliver(IHandleEventListener listener)
    {
        while (_reader.TryRead(out var frame))
            listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(_reader.Retain(frame))));
    }

    private async Task SendAsync()
    {
        await _sender.RunAsync(_stream, CancellationToken.None);
        Close();
    }

    private bool Send(Outgoing frame)
    {
        var sent = _sender.TrySend(frame);
        if (sent == Sent.Taken)
            _transport.Counters.CountSent(frame.Size);
        else if (sent == Sent.QueueFull)
            _transport.Counters.CountUnsent();
        return sent != Sent.Ended;
    }

    /// <summary>Closes after lingering briefly for queued frames.</summary>
    protected override void Close()
    {
        // Callers await _closed instead.
        if (Interlocked.Exchange(ref _isClosing, 1) == 0)
            _ = EndAsync();
    }

    private async Task EndAsync()
    {
        _line?.End();
        _sender.Complete();
        // It times out if the peer is not reading.
        if (WaitingBytes > 0)
            await _sending.WaitAsync(Linger).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stream.DisposeAsync();
        _transport.Forget(this);
        _closed.SetResult();
    }

    private readonly ref struct Outgoing(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) : IOutgoingFrame
    {
        private readonly ReadOnlySpan<byte> _head = head, _body = body, _tail = tail;

        public int Size => HeaderSize + _head.Length + _body.Length + _tail.Length;

        public void WriteTo(IBufferWriter<byte> destination)
        {
            Span<byte> length = stackalloc byte[HeaderSize];
            BinaryPrimitives.WriteInt32LittleEndian(length, Size - length.Length);
            destination.Write(length);
            destination.Write(_head);
            destination.Write(_body);
            destination.Write(_tail);
        }
    }
}

/// <summary>Simulates latency for measurements, with order kept and unlimited bandwidth. Thread-safe.</summary>
/// <remarks>Delays round up to milliseconds. An empty line accepts a frame of any size.</remarks>
internal sealed class DelayLine(TimeSpan delay, int maxBytes, TimeProvider time, Func<byte[], bool> send)
{
    private readonly Channel<(long Added, byte[] Frame)> _held =
        Channel.CreateUnbounded<(long, byte[])>(new UnboundedChannelOptions { SingleReader = true });

    private long _bytes;

    /// <summary>Never blocks.</summary>
    public Sent TryAdd(byte[] frame)
    {
        var size = SocketConnection.HeaderSize + frame.Length;
        var held = Interlocked.Add(ref _bytes, size);
        var fits = held <= maxBytes || held == size;
        if (fits && _held.Writer.TryWrite((time.GetTimestamp(), frame)))
            return Sent.Taken;
        Interlocked.Add(ref _bytes, -size);
        return fits ? Sent.Ended : Sent.QueueFull;
    }

    public async Task RunAsync()
    {
        await foreach (var (added, frame) in _held.Reader.ReadAllAsync())
        {
            var left = delay - time.GetElapsedTime(added);
            if (left > TimeSpan.Zero)
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), time);
            Interlocked.Add(ref _bytes, -SocketConnection.HeaderSize - frame.Length);
            if (!send(frame))
                End();
        }
    }

    /// <summary>Stops accepting frames; held frames are still delivered.</summary>
    public void End() => _held.Writer.TryComplete();
}
