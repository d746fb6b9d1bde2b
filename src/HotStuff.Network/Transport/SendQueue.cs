using System.Buffers;
using System.Buffers.Binary;

namespace HotStuff.Cluster;

/// <summary>Outcome of sending a frame.</summary>
internal enum Sent
{
    Taken,

    QueueFull,

    Ended,
}

/// <summary>
/// Thread-safe sender that writes on the caller's thread to avoid a wake-up. Frames gather in one buffer while the socket is busy.
/// </summary>
/// <param name="stream">Owned by the caller.</param>
/// <param name="maxBytes">Buffer limit. An empty queue accepts any frame.</param>
/// <param name="failed">Called once, on any thread.</param>
internal sealed class SendQueue(Stream stream, int maxBytes, Action failed)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _buffer = [];
    private byte[] _sending = [];
    private int _buffered;
    private int _underWay;
    private bool _isBusy;
    private bool _isCompleted;

    /// <summary>Unsent bytes, including headers.</summary>
    public int WaitingBytes
    {
        get
        {
            lock (_gate)
                return _buffered + _underWay;
        }
    }

    /// <summary>Sends or queues a frame. Never blocks.</summary>
    public Sent TrySend(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        var length = head.Length + body.Length + tail.Length;
        lock (_gate)
        {
            var waiting = _buffered + _underWay;
            if (_isCompleted)
                return Sent.Ended;
            if (waiting > 0 && waiting + (long)FrameReader.HeaderSize + length > maxBytes)
                return Sent.QueueFull;
            var room = MakeRoom(FrameReader.HeaderSize + length);
            BinaryPrimitives.WriteInt32LittleEndian(room, length);
            head.CopyTo(room = room[FrameReader.HeaderSize..]);
            body.CopyTo(room = room[head.Length..]);
            tail.CopyTo(room[body.Length..]);
            if (_isBusy)
                return Sent.Taken;
            _isBusy = true;
        }

        Pump();
        return Sent.Taken;
    }

    /// <summary>Stops accepting frames; completes when the queue drains or fails.</summary>
    public Task CompleteAsync()
    {
        lock (_gate)
        {
            _isCompleted = true;
            if (!_isBusy)
                _idle.TrySetResult();
        }

        return _idle.Task;
    }

    // One thread at a time: the one that set _isBusy, then the write's continuation.
    private void Pump()
    {
        while (TakeBuffered() is { IsEmpty: false } bytes)
        {
            ValueTask sending;
            try
            {
                sending = stream.WriteAsync(bytes);
            }
            catch (Exception exception) when (IsOver(exception))
            {
                Fail();
                return;
            }

            if (!sending.IsCompletedSuccessfully)
            {
                _ = FinishAsync(sending);
                return;
            }

            sending.GetAwaiter().GetResult();
            NoteSent();
        }
    }

    private async Task FinishAsync(ValueTask sending)
    {
        try
        {
            await sending.ConfigureAwait(false);
        }
        catch (Exception exception) when (IsOver(exception))
        {
            Fail();
            return;
        }

        NoteSent();
        Pump();
    }

    private static bool IsOver(Exception exception) => exception is IOException or ObjectDisposedException or InvalidOperationException;

    private ReadOnlyMemory<byte> TakeBuffered()
    {
        lock (_gate)
        {
            if (_buffered == 0)
            {
                _isBusy = false;
                if (_isCompleted)
                    _idle.TrySetResult();
                return default;
            }

            (_sending, _underWay) = (_buffer, _buffered);
            (_buffer, _buffered) = ([], 0);
            return _sending.AsMemory(0, _underWay);
        }
    }

    private void NoteSent()
    {
        ArrayPool<byte>.Shared.Return(_sending);
        lock (_gate)
            _underWay = 0;
    }

    private void Fail()
    {
        lock (_gate)
        {
            (_isCompleted, _isBusy) = (true, false);
            (_buffer, _buffered, _underWay) = ([], 0, 0);
            _idle.TrySetResult();
        }

        failed();
    }

    private Span<byte> MakeRoom(int size)
    {
        var end = _buffered + size;
        if (end > _buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(end, 2 * _buffered));
            _buffer.AsSpan(0, _buffered).CopyTo(larger);
            if (_buffer.Length > 0)
                ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        var room = _buffer.AsSpan(_buffered, size);
        _buffered = end;
        return room;
    }
}
