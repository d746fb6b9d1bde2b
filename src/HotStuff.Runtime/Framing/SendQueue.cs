using System.Buffers;

namespace HotStuff.Transport;

/// <summary>Outcome of sending a frame.</summary>
internal enum Sent
{
    Taken,

    QueueFull,

    Ended,
}

/// <summary>A frame that encodes itself straight into a <see cref="SendQueue"/>.</summary>
internal interface IOutgoingFrame
{
    /// <summary>Bytes on the wire, including the header.</summary>
    int Size { get; }

    /// <summary>Encodes the frame. The destination ignores size hints, so a span may end anywhere in the frame.</summary>
    void WriteTo(IBufferWriter<byte> destination);
}

/// <summary>
/// The sending side of a connection. While the stream keeps up, frames are written on the caller's thread without waking another thread.
/// Otherwise they accumulate in pooled buffers and are written together. Thread-safe.
/// </summary>
/// <param name="maxBytes">Maximum number of unsent bytes.</param>
/// <param name="pieceBytes">
/// Maximum size of one buffer, and so of one write. While a buffer grows, it takes up to three times its size in memory.
/// </param>
internal class SendQueue(int maxBytes, int pieceBytes)
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Pieces _waiting = new(pieceBytes);
    private Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask>? _write;
    private CancellationToken _cancellation;
    private long _queuedBytes;
    private long _takenBytes;
    private bool _isBusy;
    private bool _isWoken;
    private volatile bool _isCompleted;

    /// <summary>Whether an empty queue accepts a frame above the limit.</summary>
    public bool AcceptsOneOversized { get; init; }

    /// <summary>Bytes in buffers not yet fully written.</summary>
    public long QueuedBytes => Interlocked.Read(ref _queuedBytes);

    /// <summary>Bytes written. If this stalls while bytes are queued, the peer is not reading.</summary>
    public long TakenBytes => Interlocked.Read(ref _takenBytes);

    protected Lock Gate { get; } = new();

    /// <summary>Sends or queues a frame. Never blocks. A deferred frame may wait for the next frame or for <see cref="Wake"/>.</summary>
    public Sent TrySend<TFrame>(TFrame frame, bool isDeferred = false)
        where TFrame : IOutgoingFrame, allows ref struct
    {
        var size = frame.Size;
        lock (Gate)
        {
            if (_isCompleted)
                return Sent.Ended;
            if (QueuedBytes + size > maxBytes && !(AcceptsOneOversized && QueuedBytes == 0))
                return Sent.QueueFull;
            _waiting.Expect(size);
            frame.WriteTo(_waiting);
            CountQueued(size);
            if (_isBusy || _write is null || isDeferred)
                return Sent.Taken;
            _isBusy = true;
        }

        _ = PumpAsync();
        return Sent.Taken;
    }

    /// <summary>Closes the queue. <c>RunAsync</c> completes once the queue has drained.</summary>
    public void Complete()
    {
        lock (Gate)
        {
            _isCompleted = true;
            if (!_isBusy && _write is not null)
                _ended.TrySetResult();
        }
    }

    /// <summary>Closes the queue and drops the queued frames. Their memory has been released when this method returns.</summary>
    public void Drop()
    {
        lock (Gate)
        {
            _isCompleted = true;
            while (_waiting.Take() is { Count: > 0 } piece)
                Release(piece);
        }
    }

    /// <summary>
    /// Sends until <see cref="Complete"/>, cancellation or a connection failure. The queue does not use the stream afterwards.
    /// </summary>
    public Task RunAsync(Stream connection, CancellationToken cancellation) => RunAsync(connection.WriteAsync, cancellation);

    /// <inheritdoc cref="RunAsync(Stream, CancellationToken)"/>
    public async Task RunAsync(Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write, CancellationToken cancellation)
    {
        lock (Gate)
            (_write, _cancellation, _isBusy) = (write, cancellation, true);
        _ = PumpAsync();
        await using (cancellation.UnsafeRegister(static queue => ((SendQueue)queue!).Complete(), this))
            await _ended.Task;
    }

    /// <summary>Lets a subclass send deferred frames when the queue is empty. Runs on one thread at a time, outside the lock.</summary>
    protected virtual void Refill()
    {
    }

    /// <summary>Triggers a call to <see cref="Refill"/>, immediately or after the writes in progress.</summary>
    protected void Wake()
    {
        lock (Gate)
        {
            _isWoken = _isBusy;
            if (_isBusy || _write is null)
                return;
            _isBusy = true;
        }

        _ = PumpAsync();
    }

    /// <summary>Counts bytes that enter the queue, or leave it if negative.</summary>
    protected virtual void CountQueued(long bytes) => Interlocked.Add(ref _queuedBytes, bytes);

    /// <summary>Counts a written piece. Called outside the lock.</summary>
    protected virtual void CountSent(int bytes) => Interlocked.Add(ref _takenBytes, bytes);

    // Runs on one thread at a time: first the thread that set _isBusy, then the write's continuation. Allocates nothing as long as writes
    // complete synchronously.
    private async Task PumpAsync()
    {
        while (TakePiece() is { Count: > 0 } piece)
        {
            try
            {
                await _write!(piece, _cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or InvalidOperationException or OperationCanceledException)
            {
                Drop();
                // A failed stream may still refer to the buffer, so the buffer is not returned to the pool.
                CountQueued(-piece.Count);
                continue;
            }

            Release(piece);
            CountSent(piece.Count);
        }
    }

    private ArraySegment<byte> TakePiece()
    {
        while (true)
        {
            if (QueuedBytes == 0 && !_isCompleted)
                Refill();
            lock (Gate)
            {
                var piece = _waiting.Take();
                if (Interlocked.Exchange(ref _isWoken, false) && piece.Count == 0)
                    continue;
                _isBusy = piece.Count > 0;
                if (!_isBusy && _isCompleted)
                    _ended.TrySetResult();
                return piece;
            }
        }
    }

    private void Release(ArraySegment<byte> piece)
    {
        ArrayPool<byte>.Shared.Return(piece.Array!);
        CountQueued(-piece.Count);
    }

    /// <summary>The queued bytes: a sequence of full buffers, followed by one that is still growing.</summary>
    private sealed class Pieces(int pieceBytes) : IBufferWriter<byte>
    {
        private readonly Queue<ArraySegment<byte>> _full = new();
        private byte[] _last = [];
        private int _written;
        private int _expected;

        /// <summary>Announces the next frame's size, so that a buffer grows at most once for that frame.</summary>
        public void Expect(int size) => _expected = size;

        /// <summary>Removes the oldest buffer, which the caller must return to the pool; empty if there is none.</summary>
        public ArraySegment<byte> Take() => _full.TryDequeue(out var piece) ? piece : _written > 0 ? TakeLast() : default;

        public void Advance(int count) => (_written, _expected) = (_written + count, _expected - count);

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (_written == pieceBytes)
                _full.Enqueue(TakeLast());
            var end = Math.Min(_written + Math.Max(_expected, 1), pieceBytes);
            if (end > _last.Length)
            {
                // The pool rounds up to a power of two, so growth is geometric.
                var larger = ArrayPool<byte>.Shared.Rent(end);
                _last.AsSpan(0, _written).CopyTo(larger);
                ArrayPool<byte>.Shared.Return(_last);
                _last = larger;
            }

            return _last.AsMemory(_written..Math.Min(_last.Length, pieceBytes));
        }

        private ArraySegment<byte> TakeLast()
        {
            var piece = new ArraySegment<byte>(_last, 0, _written);
            (_last, _written) = ([], 0);
            return piece;
        }
    }
}
