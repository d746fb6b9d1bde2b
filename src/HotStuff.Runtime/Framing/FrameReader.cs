using System.Buffers.Binary;

namespace HotStuff.Transport;

/// <summary>The format and bounds of the untrusted length prefix of each frame. The length excludes the prefix itself.</summary>
/// <param name="Size">Size of the prefix in bytes: 2 or 4.</param>
/// <param name="Min">Minimum frame length; at least 1.</param>
/// <param name="Max">Maximum frame length.</param>
/// <param name="IsLittleEndian">Applies only to four-byte prefixes.</param>
internal readonly record struct LengthPrefix(int Size, int Min, int Max, bool IsLittleEndian = false)
{
    /// <summary>Reads a complete prefix; false if the length is out of bounds.</summary>
    public bool TryRead(ReadOnlySpan<byte> bytes, out int length)
    {
        length = Size == sizeof(ushort) ? BinaryPrimitives.ReadUInt16BigEndian(bytes)
            : IsLittleEndian ? BinaryPrimitives.ReadInt32LittleEndian(bytes)
            : BinaryPrimitives.ReadInt32BigEndian(bytes);
        return length >= Min && length <= Max;
    }
}

/// <summary>
/// Splits a stream into length-prefixed frames. Whatever length a prefix claims, the reader preallocates at most <see cref="Ahead"/> bytes,
/// or as many bytes as have already arrived.
/// </summary>
/// <param name="prefix">The prefix format. A length outside its bounds makes the stream unreadable.</param>
/// <param name="currentMaxBytes">Optionally returns the current maximum frame length; longer frames are skipped.</param>
internal sealed class FrameReader(LengthPrefix prefix, Func<int>? currentMaxBytes = null)
{
    public const int Ahead = 256 * 1024;

    private const int SmallBuffer = 16 * 1024;

    private byte[] _buffer = new byte[SmallBuffer];
    private int _start;
    private int _end;
    private bool _isTaken;
    private int _dropping;
    private bool _hasDropped;

    /// <summary>The invalid length that has made the stream unreadable, if any.</summary>
    public int? BadLength { get; private set; }

    public bool IsBroken => BadLength is not null;

    /// <summary>Whether no byte of the next frame has arrived.</summary>
    public bool IsEmpty => _start == _end;

    /// <summary>Whether the next frame needs no further bytes: it is complete, or its length is invalid.</summary>
    public bool HasNext => NextLength() <= _end - _start - prefix.Size || IsBroken;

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

    /// <summary>Takes the next complete frame, without its prefix. Its bytes are valid until the next use of <see cref="Free"/>.</summary>
    public bool TryRead(out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        while (Drop())
        {
        }

        if (NextLength() is not { } length || _end - _start - prefix.Size < length)
            return false;
        frame = _buffer.AsMemory(_start + prefix.Size, length);
        _start += prefix.Size + length;
        return true;
    }

    /// <summary>
    /// Keeps the frame just read valid beyond later reads. A large frame takes over the buffer to avoid a copy. A small frame is copied,
    /// because it would waste most of the buffer.
    /// </summary>
    public ReadOnlyMemory<byte> Retain(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length < _buffer.Length / 2)
            return frame.ToArray();
        _isTaken = true;
        return frame;
    }

    /// <summary>Whether an oversized frame was skipped since the last call.</summary>
    public bool HasDropped()
    {
        var dropped = _hasDropped;
        _hasDropped = false;
        return dropped;
    }

    private bool Drop()
    {
        if (_dropping == 0 && currentMaxBytes is not null && NextLength() is { } length && length > currentMaxBytes())
        {
            _start += prefix.Size;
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
        if (_end - _start < prefix.Size)
            return null;
        if (prefix.TryRead(_buffer.AsSpan(_start), out var length))
            return length;
        BadLength = length;
        return null;
    }

    private void MakeRoom()
    {
        var arrived = _end - _start;
        var frame = prefix.Size + (long)(NextLength() ?? 0);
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
        var other = GC.AllocateUninitializedArray<byte>(size);
        arrived.CopyTo(other);
        (_buffer, _start, _end, _isTaken) = (other, 0, arrived.Length, false);
    }
}
