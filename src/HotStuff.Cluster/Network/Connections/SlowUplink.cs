using System.Buffers;
using HotStuff.Transport;

namespace HotStuff.Network;

/// <summary>
/// Simulates a slow network for measurements. One replica's connections share its bandwidth round-robin, and their bytes are then delayed
/// by the latency to the peer. Times are rounded up to milliseconds, or to a twelfth of the shortest delay, which saves wake-ups.
/// Thread-safe.
/// </summary>
/// <param name="bytesPerSecond">0 for no limit.</param>
/// <param name="time">The clock.</param>
internal sealed class SlowUplink(long bytesPerSecond, TimeProvider time)
{
    // About two packets.
    private const int SliceBytes = 3 * 1024;

    // Bytes of a long write that are delivered together.
    private const int ParcelBytes = 16 * 1024;

    // The connection of a peer with more unread bytes than this is closed.
    private const int MaxUnread = 256 * 1024 * 1024;

    // Lets the thread catch up after waking late. An idle link accumulates no more credit than this.
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(2);

    private readonly Queue<Flow> _sending = new();
    private readonly PriorityQueue<(Flow Flow, byte[] Bytes, int Length), (TimeSpan Due, long Order)> _travelling = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _freeAt;
    private double _tick = 4;
    private long _parcels;
    private bool _hasNews;
    private bool _isStopped;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Sends a stream's writes through this uplink. The caller retains ownership of the stream.</summary>
    public Stream Connect(Stream below, TimeSpan delay)
    {
        lock (_sending)
            _tick = Math.Clamp(delay.TotalMilliseconds / 12, 1, _tick);
        return new Flow(this, below, delay);
    }

    /// <summary>Runs <see cref="Advance"/> on a dedicated thread, until <see cref="Stop"/>.</summary>
    public void Start() => new Thread(Run) { IsBackground = true, Name = "uplink" }.Start();

    public void Stop()
    {
        lock (_sending)
        {
            _isStopped = true;
            Monitor.Pulse(_sending);
        }
    }

    /// <summary>
    /// Sends and delivers everything that is due. Returns the time until the next item is due; null if nothing is queued.
    /// </summary>
    public TimeSpan? Advance()
    {
        var now = Now;
        while (SendSlice(now) is var (flow, isWritten))
        {
            // The writer continues at once on this thread, which keeps the link busy.
            if (isWritten)
                flow.EndWrite();
        }

        while (_travelling.TryPeek(out var parcel, out var arrival) && arrival.Due <= now)
        {
            _travelling.Dequeue();
            parcel.Flow.Deliver(parcel.Bytes.AsSpan(0, parcel.Length));
            ArrayPool<byte>.Shared.Return(parcel.Bytes);
        }

        lock (_sending)
        {
            _hasNews = false;
            var next = _travelling.TryPeek(out _, out var first) ? first.Due : TimeSpan.MaxValue;
            next = _sending.Count > 0 && _freeAt < next ? _freeAt : next;
            return next == TimeSpan.MaxValue ? null : next - Now;
        }
    }

    private void Run()
    {
        while (true)
        {
            var wait = Advance();
            lock (_sending)
            {
                if (_isStopped)
                    return;
                var sleep = wait is { } left ? (int)Math.Ceiling(Math.Max(left.TotalMilliseconds, _tick)) : Timeout.Infinite;
                if (!_hasNews && !(wait <= TimeSpan.Zero))
                    Monitor.Wait(_sending, sleep);
            }
        }
    }

    private void Begin(Flow flow)
    {
        lock (_sending)
        {
            _sending.Enqueue(flow);
            if (_sending.Count > 1 || Thread.CurrentThread.Name == "uplink")
                return;
            _freeAt = Now - Burst > _freeAt ? Now - Burst : _freeAt;
            _hasNews = true;
            Monitor.Pulse(_sending);
        }
    }

    private (Flow Flow, bool IsWritten)? SendSlice(TimeSpan now)
    {
        lock (_sending)
        {
            if (_freeAt > now || !_sending.TryDequeue(out var flow))
                return null;
            var bytes = Math.Min(bytesPerSecond == 0 ? int.MaxValue : SliceBytes, flow.Unsent.Length - flow.Loaded);
            _freeAt = bytesPerSecond == 0 ? now : _freeAt + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            flow.Loaded += bytes;
            if (flow.Loaded >= Math.Min(ParcelBytes, flow.Unsent.Length))
            {
                var parcel = ArrayPool<byte>.Shared.Rent(flow.Loaded);
                flow.Unsent[..flow.Loaded].CopyTo(parcel);
                _travelling.Enqueue((flow, parcel, flow.Loaded), (_freeAt + flow.Delay, _parcels++));
                (flow.Unsent, flow.Loaded) = (flow.Unsent[flow.Loaded..], 0);
            }

            if (!flow.Unsent.IsEmpty)
                _sending.Enqueue(flow);
            return (flow, flow.Unsent.IsEmpty);
        }
    }

    /// <summary>One connection. It accepts one write at a time.</summary>
    private sealed class Flow : Stream
    {
        private readonly SlowUplink _uplink;
        private readonly SendQueue _arrived = new(MaxUnread, pieceBytes: 1024 * 1024);
        private TaskCompletionSource? _writing;
        private volatile bool _isBroken;

        public Flow(SlowUplink uplink, Stream below, TimeSpan delay)
        {
            (_uplink, Delay) = (uplink, delay);
            _ = _arrived.RunAsync(below, CancellationToken.None);
        }

        public TimeSpan Delay { get; }

        public ReadOnlyMemory<byte> Unsent { get; set; }

        /// <summary>The bytes of <see cref="Unsent"/> that have already been allotted bandwidth.</summary>
        public int Loaded { get; set; }

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_isBroken)
                throw new IOException("the peer does not read");
            var writing = _writing = new TaskCompletionSource();
            Unsent = buffer;
            _uplink.Begin(this);
            return new ValueTask(writing.Task);
        }

        public void EndWrite() => _writing!.SetResult();

        public void Deliver(ReadOnlySpan<byte> bytes) => _isBroken = _isBroken || _arrived.TrySend(new Parcel(bytes)) != Sent.Taken;

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }

    private readonly ref struct Parcel(ReadOnlySpan<byte> bytes) : IOutgoingFrame
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;

        public int Size => _bytes.Length;

        public void WriteTo(IBufferWriter<byte> destination) => destination.Write(_bytes);
    }
}
