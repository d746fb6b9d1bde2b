using System.Threading.Tasks.Sources;

namespace HotStuff.NodeSimulation;

/// <summary>One end of a TCP connection. Bytes arrive in order, and a reader that falls behind blocks the writer.</summary>
internal sealed class SimulatedStream : Stream
{
    private readonly Queue<byte[]?> _sending = new();
    private readonly Queue<ReadOnlyMemory<byte>> _received = new();
    private readonly Queue<ReadOnlyMemory<byte>> _unsent = new();
    private ReadOnlyMemory<byte> _departing;
    private ReadOnlyMemory<byte> _reading;
    private SimulatedStream _peer = null!;
    private TimeSpan _lastArrival;
    private int _arrived;
    private bool _isRetransmitting;
    private long _unread;
    private Waiter? _reader;
    private Waiter? _writer;
    private bool _hasEnded;
    private bool _isReset;
    private bool _isClosed;

    private SimulatedStream(SimulatedProcess owner) => Owner = owner;

    public SimulatedProcess Owner { get; }

    /// <summary>Intercepts what the owner writes, and passes it on with <see cref="Send"/>.</summary>
    public Action<ReadOnlyMemory<byte>>? Tap { get; set; }

    /// <summary>Receives the size of everything that is sent.</summary>
    public Action<int>? Sent { get; set; }

    /// <summary>The bytes in the socket's buffer that wait for a <see cref="NarrowUplink"/>.</summary>
    public long UnsentBytes { get; private set; }

    /// <summary>A write blocks while more bytes than this are unsent, as with TCP_NOTSENT_LOWAT.</summary>
    public int MaxUnsentBytes { get; set; } = int.MaxValue;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    private SimulatedNetwork Network => Owner.Machine.Network;

    private bool IsBroken => _isReset || _isClosed;

    private bool IsWritable => _unread <= Network.Window && UnsentBytes <= MaxUnsentBytes;

    public static (SimulatedStream Near, SimulatedStream Far) Pair(SimulatedProcess near, SimulatedProcess far)
    {
        var ends = (Near: new SimulatedStream(near), Far: new SimulatedStream(far));
        ends.Near._peer = ends.Far;
        ends.Far._peer = ends.Near;
        return ends;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<int>(cancellationToken);
        if (IsBroken)
            return ValueTask.FromException<int>(Broken());
        if (_reading.IsEmpty && _received.Count == 0 && !_hasEnded)
            return new ValueTask<int>(_reader = new Waiter(this, () => Take(buffer.Span), cancellationToken), 0);
        return new ValueTask<int>(Take(buffer.Span));
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        if (IsBroken)
            return ValueTask.FromException(Broken());
        if (Tap is null)
            Send(buffer.ToArray());
        else
            Tap(buffer);
        return IsWritable ? default : new ValueTask(_writer = new Waiter(this, () => 0, cancellationToken), 0);
    }

    /// <summary>Sends bytes past the <see cref="Tap"/>.</summary>
    public void Send(byte[] bytes)
    {
        if (IsBroken)
            return;
        _unread += bytes.Length;
        Sent?.Invoke(bytes.Length);
        if (Owner.Machine.Uplink is not { } uplink || Owner.Machine == _peer.Owner.Machine)
        {
            Transmit(bytes);
            return;
        }

        _unsent.Enqueue(bytes);
        UnsentBytes += bytes.Length;
        uplink.Serve(this);
    }

    /// <summary>Passes on unsent bytes that have crossed the uplink.</summary>
    public void Depart(int count)
    {
        if (_isReset || count == 0)
            return;
        var bytes = new byte[count];
        UnsentBytes -= Move(_unsent, ref _departing, bytes);
        Transmit(bytes);
        if (_isClosed && UnsentBytes == 0)
            Transmit(null);
        if (IsWritable)
            WakeWriter();
    }

    /// <summary>Breaks the connection at both ends. Bytes in flight are lost.</summary>
    public void Reset()
    {
        OnReset();
        _peer.OnReset();
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            Network.Forget(this);
            // A machine without power says nothing. The peer finds out when it writes after the machine is back.
            if (Owner.Machine.IsOff)
                OnReset();
            else if (_unread > Network.Window || _peer._unread > Network.Window)
                Reset();
            else if (UnsentBytes == 0)
                Transmit(null);
            WakeReader();
            WakeWriter();
        }

        base.Dispose(disposing);
    }

    private static IOException Broken() => new("the connection was reset");

    /// <summary>Fills a buffer from <paramref name="first"/> and then from the queue. Returns the number of bytes.</summary>
    private static int Move(Queue<ReadOnlyMemory<byte>> queue, ref ReadOnlyMemory<byte> first, Span<byte> buffer)
    {
        var taken = 0;
        while (taken < buffer.Length && (!first.IsEmpty || queue.TryDequeue(out first)))
        {
            var count = Math.Min(first.Length, buffer.Length - taken);
            first.Span[..count].CopyTo(buffer[taken..]);
            first = first[count..];
            taken += count;
        }

        return taken;
    }

    /// <summary>Null stands for the end of the stream.</summary>
    private void Transmit(byte[]? bytes)
    {
        var agenda = Network.Agenda;
        var arrival = agenda.Now + Network.Transmit(Owner.Machine, _peer.Owner.Machine, bytes?.Length ?? 0);
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        _sending.Enqueue(bytes);
        agenda.Mix((ulong)(bytes?.Length ?? 0));
        agenda.Schedule(_lastArrival - agenda.Now, () =>
        {
            _arrived++;
            Deliver();
        });
    }

    private void Deliver()
    {
        if (_isReset || _isRetransmitting)
            return;
        if (Network.IsCut(Owner.Machine, _peer.Owner.Machine))
        {
            _isRetransmitting = true;
            Network.Agenda.Schedule(SimulatedNetwork.Retransmission, () =>
            {
                _isRetransmitting = false;
                Deliver();
            });
            return;
        }

        for (; _arrived > 0; _arrived--)
        {
            if (_sending.Dequeue() is { } bytes)
                _peer._received.Enqueue(bytes);
            else
                _peer._hasEnded = true;
        }

        if (_peer.IsBroken)
            OnReset();
        else
            _peer.WakeReader();
    }

    private void OnReset()
    {
        _isReset = true;
        UnsentBytes = 0;
        WakeReader();
        WakeWriter();
    }

    private int Take(Span<byte> buffer)
    {
        var taken = Move(_received, ref _reading, buffer);
        _peer._unread -= taken;
        if (_peer.IsWritable)
            _peer.WakeWriter();
        return taken;
    }

    private void WakeReader()
    {
        _reader?.Wake();
        _reader = null;
    }

    private void WakeWriter()
    {
        _writer?.Wake();
        _writer = null;
    }

    /// <summary>
    /// A pending read or write. Unlike a task, it runs a continuation without a captured context inline, and never on the thread pool.
    /// </summary>
    private sealed class Waiter : IValueTaskSource<int>, IValueTaskSource
    {
        private readonly SimulatedStream _stream;
        private readonly Func<int> _result;
        private readonly CancellationTokenRegistration _registration;
        private ManualResetValueTaskSourceCore<int> _source;
        private bool _isWoken;

        public Waiter(SimulatedStream stream, Func<int> result, CancellationToken cancellation)
        {
            _stream = stream;
            _result = result;
            _registration = cancellation.UnsafeRegister(static waiter => ((Waiter)waiter!).Wake(), this);
        }

        public void Wake()
        {
            if (!_isWoken)
                _stream.Owner.Soon(Complete);
            _isWoken = true;
        }

        public int GetResult(short token) => _source.GetResult(token);

        void IValueTaskSource.GetResult(short token) => _source.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _source.OnCompleted(continuation, state, token, flags);

        private void Complete()
        {
            var cancellation = _registration.Token;
            _registration.Dispose();
            if (cancellation.IsCancellationRequested)
                _source.SetException(new OperationCanceledException(cancellation));
            else if (_stream.IsBroken)
                _source.SetException(Broken());
            else
                _source.SetResult(_result());
        }
    }
}
