using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Reusable buffer for a batch's results. The state machine writes in place, after space reserved for status and length.</summary>
internal sealed class ResultWriter : IResultWriter
{
    private byte[] _buffer = new byte[4096];
    private int _resultStart;

    /// <inheritdoc/>
    public int Room { get; private set; } = int.MaxValue;

    public bool IsTooLong { get; private set; }

    /// <summary>Bytes written, including the open result.</summary>
    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public ReadOnlySpan<byte> WrittenBefore => _buffer.AsSpan(0, _resultStart - 2);

    public ReadOnlySpan<byte> Open => _buffer.AsSpan(_resultStart, Length - _resultStart);

    public void Clear() => Length = 0;

    /// <summary>Whether the open result takes the total above the limit.</summary>
    public bool Exceeds(int limit)
    {
        var size = Length - _resultStart;
        return size > 0 && _resultStart - 1 + Varint.SizeOf(size) + (long)size > limit;
    }

    public void OpenResult(int room = int.MaxValue)
    {
        (Room, IsTooLong) = (room, false);
        // Reserve one length byte, since most results are below 128 bytes. Longer ones are moved.
        GetSpan(2);
        Length += 2;
        _resultStart = Length;
    }

    /// <inheritdoc/>
    public void GiveUp() => IsTooLong = true;

    /// <summary>Closes the result, or forgets it if the total would exceed the limit.</summary>
    public void CloseResult(int limit, CommandStatus status = CommandStatus.Executed)
    {
        var size = Length - _resultStart;
        var prefix = Varint.SizeOf(size);
        if (IsTooLong || Exceeds(limit))
        {
            Length = _resultStart - 2;
            WriteStatus(CommandStatus.ResultForgotten);
            return;
        }

        if (prefix > 1)
        {
            GetSpan(prefix - 1);
            Array.Copy(_buffer, _resultStart, _buffer, _resultStart - 1 + prefix, size);
            Length += prefix - 1;
        }

        _buffer[_resultStart - 2] = (byte)status;
        Varint.Write(_buffer.AsSpan(_resultStart - 1), size);
    }

    public void WriteStatus(CommandStatus status)
    {
        var span = GetSpan(2);
        span[0] = (byte)status;
        span[1] = 0;
        Length += 2;
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _buffer.Length - Length);
        Length += count;
        IsTooLong |= Length - _resultStart > Room;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Ensure(sizeHint);
        return _buffer.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Ensure(sizeHint);
        return _buffer.AsSpan(Length);
    }

    private void Ensure(int sizeHint)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(sizeHint);
        var needed = Math.Max(sizeHint, 1);
        if (_buffer.Length - Length < needed)
            Array.Resize(ref _buffer, (int)Math.Min(Math.Max(Length + (long)needed, _buffer.Length * 2L), Array.MaxLength));
    }
}
