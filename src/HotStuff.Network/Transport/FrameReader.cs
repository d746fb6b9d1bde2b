using System.Buffers.Binary;
using Google.Protobuf;

namespace HotStuff.Cluster;

/// <summary>
/// Splits a stream into frames with DotNetty's four-byte little-endian length prefix. Whatever length is claimed, it preallocates at most
/// <see cref="Ahead"/> bytes, or as many as have arrived.
/// </summary>
/// <param name="maxFrameBytes">Hard limit, excluding the header.</param>
/// <param name="longestNow">Optional current limit; longer frames are skipped.</param>
internal sealed class FrameReader(int maxFrameBytes, Func<int>? longestNow = null)
{
    public const int HeaderSize = sizeof(int);

    public const int Ahead = 256 * 1024;

    private const int SmallBuffer = 16 * 1024;

    private byte[] _buffer = new byte[SmallBuffer];
    private int _start;
    private int _end;
    private bool _isTaken;
    private int _dropping;
    private bool _hasDropped;

    /// <summary>Whether an invalid length has made the stream unreadable.</summary>
    public bool IsBroken { get; private set; }

    public int Capacity => _buffer.Length;

    /// <summary>Space for the next read; never empty.</summary>
    public Memory<byte> Free
    {
        get
        {
            MakeRoom();
            return _buffer.AsMemory(_end);
        }
    }

    public void Advance(int count) => _end += count;

    /// <summary>Takes the next complete frame, without its header. Its bytes are never overwritten.</summary>
    public bool TryRead(out ByteString frame)
    {
        frame = ByteString.Empty;
        while (Drop())
        {
        }

        if (IsBroken || NextLength() is not { } length || _end - _start - HeaderSize < length)
            return false;

        var bytes = _buffer.AsMemory(_start + HeaderSize, length);
        _start += HeaderSize + length;
        if (length < _buffer.Length / 2)
        {
            frame = ByteString.CopyFrom(bytes.Span);
        }
        else
        {
            // A long frame keeps the buffer to avoid a copy; a short one would waste it.
            frame = UnsafeByteOperations.UnsafeWrap(bytes);
            _isTaken = true;
        }

        return true;
    }

    /// <summary>Reads and clears the flag.</summary>
    public bool HasDropped()
    {
        var dropped = _hasDropped;
        _hasDropped = false;
        return dropped;
    }

    private bool Drop()
    {
        if (_dropping == 0 && longestNow is not null && NextLength() is { } length && length > longestNow())
        {
            _start += HeaderSize;
            _dropping = length;
            _hasDropped = true;
        }

        var arrived = Math.Min(_dropping, _end - _start);
        _start += arrived;
        _dropping -= arrived;
        return arrived > 0;
    }

    private int? NextLength()
    {
        if (_end - _start < HeaderSize)
            return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start));
        IsBroken = length <= 0 || length > maxFrameBytes;
        return IsBroken ? null : length;
    }

    private void MakeRoom()
    {
        var arrived = _end - _start;
        var frame = HeaderSize + (long)(NextLength() ?? 0);
        if (_isTaken || (arrived == 0 && _buffer.Length > Ahead))
        {
            Replace(SizeFor(frame, arrived));
        }
        else if (arrived == 0)
        {
            (_start, _end) = (0, 0);
        }
        else if (frame > _buffer.Length)
        {
            if (_end == _buffer.Length || _buffer.Length < Ahead)
                Replace(Math.Max(SizeFor(frame, arrived), _buffer.Length));
        }
        else if (_start + frame > _buffer.Length)
        {
            _buffer.AsSpan(_start, arrived).CopyTo(_buffer);
            (_start, _end) = (0, arrived);
        }
    }

    private static int SizeFor(long frame, int arrived) => (int)Math.Max(SmallBuffer, Math.Min(frame, Math.Max(Ahead, 2L * arrived)));

    private void Replace(int size)
    {
        var arrived = _buffer.AsSpan(_start, _end - _start);
        var other = new byte[size];
        arrived.CopyTo(other);
        (_buffer, _start, _end, _isTaken) = (other, 0, arrived.Length, false);
    }
}
