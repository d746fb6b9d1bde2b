using System.Buffers;
using Google.Protobuf;

namespace HotStuff.Client.Wire;

/// <summary>
/// The sending side of a connection. While the stream keeps up, it writes on the caller's thread and wakes no other. Otherwise frames
/// gather in a bounded queue and leave together. <paramref name="taken"/> runs after each written buffer.
/// </summary>
internal sealed class FrameSender(int maxQueuedBytes, Traffic? traffic = null, Action? taken = null)
{
    // Writing in pieces shows whether the peer still reads.
    private const int PieceBytes = 128 * 1024;

    // Further frames get another buffer: a growing one takes up to three times their memory. Larger buffers are not reused.
    private const int MaxBufferBytes = 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<ArrayBufferWriter<byte>> _full = new();
    private ArrayBufferWriter<byte> _waiting = new();
    private ArrayBufferWriter<byte> _sending = new();
    private Stream? _connection;
    private CancellationToken _cancellation;
    private long _queuedBytes;
    private long _takenBytes;
    private bool _isBusy;
    private bool _isCompleted;

    /// <summary>Bytes in buffers not yet fully written.</summary>
    public long QueuedBytes => Interlocked.Read(ref _queuedBytes);

    /// <summary>Bytes written. If this stalls while bytes are queued, the peer is not reading.</summary>
    public long TakenBytes => Interlocked.Read(ref _takenBytes);

    /// <summary>Sends or queues a frame; false if full or closed. Thread-safe and non-blocking.</summary>
    public bool TrySend(FrameType type, IMessage message)
    {
        var size = message.CalculateSize();
        var frameSize = Frame.HeaderSize + size;
        lock (_gate)
        {
            if (_isCompleted || _queuedBytes + frameSize > maxQueuedBytes)
                return false;
            if (_waiting.WrittenCount + frameSize > MaxBufferBytes)
                BeginBuffer(frameSize);
            Frame.Write(_waiting, type, message, size);
            Queue(frameSize);
            if (_isBusy || _connection is null)
                return true;
            _isBusy = true;
        }

        Pump();
        return true;
    }

    /// <summary>Closes the queue. <see cref="RunAsync"/> ends once it drains.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            _isCompleted = true;
            if (!_isBusy && _connection is not null)
                _ended.TrySetResult();
        }
    }

    /// <summary>Closes the queue and drops its frames: their memory is free when this returns.</summary>
    public void Drop()
    {
        lock (_gate)
        {
            _isCompleted = true;
            Queue(-_waiting.WrittenCount - _full.Sum(buffer => (long)buffer.WrittenCount));
            _full.Clear();
            _waiting = new ArrayBufferWriter<byte>();
        }
    }

    /// <summary>
    /// Sends until <see cref="Complete"/> or a connection failure, which is left to the reading side. The stream is unused afterwards.
    /// </summary>
    public async Task RunAsync(Stream connection, CancellationToken cancellation)
    {
        lock (_gate)
            (_connection, _cancellation, _isBusy) = (connection, cancellation, true);
        Pump();
        await using (cancellation.UnsafeRegister(static sender => ((FrameSender)sender!).Cancel(), this))
            await _ended.Task;
    }

    // One thread at a time: the one that set _isBusy, then the write's continuation.
    private void Pump()
    {
        while (TakeWaiting())
        {
            var sending = SendAsync(_sending.WrittenMemory);
            if (!sending.IsCompletedSuccessfully)
            {
                _ = FinishAsync(sending);
                return;
            }

            sending.GetAwaiter().GetResult();
        }
    }

    private async Task FinishAsync(ValueTask sending)
    {
        try
        {
            await sending.ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException or OperationCanceledException)
        {
            Fail();
            return;
        }

        Pump();
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        for (var rest = bytes; !rest.IsEmpty;)
        {
            var piece = rest[..Math.Min(rest.Length, PieceBytes)];
            await _connection!.WriteAsync(piece, _cancellation).ConfigureAwait(false);
            Interlocked.Add(ref _takenBytes, piece.Length);
            rest = rest[piece.Length..];
        }

        // Only now is the buffer's memory free.
        Queue(-bytes.Length);
        traffic?.CountSent(bytes.Length);
        taken?.Invoke();
    }

    private void BeginBuffer(int size)
    {
        if (_waiting.WrittenCount > 0)
            _full.Enqueue(_waiting);
        _waiting = new ArrayBufferWriter<byte>(size);
    }

    private bool TakeWaiting()
    {
        lock (_gate)
        {
            if (_full.TryDequeue(out var full))
            {
                _sending = full;
                return true;
            }

            if (_sending.Capacity > MaxBufferBytes)
                _sending = new ArrayBufferWriter<byte>();
            _sending.ResetWrittenCount();
            (_waiting, _sending) = (_sending, _waiting);
            _isBusy = _sending.WrittenCount > 0;
            if (!_isBusy && _isCompleted)
                _ended.TrySetResult();
            return _isBusy;
        }
    }

    private void Cancel()
    {
        lock (_gate)
        {
            _isCompleted = true;
            if (_isBusy)
                return;
        }

        Fail();
    }

    private void Fail()
    {
        lock (_gate)
        {
            (_isCompleted, _isBusy) = (true, false);
            _full.Clear();
            (_waiting, _sending) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
            Queue(-_queuedBytes);
            _ended.TrySetResult();
        }
    }

    private void Queue(long bytes)
    {
        traffic?.CountQueued(bytes);
        Interlocked.Add(ref _queuedBytes, bytes);
    }
}
