using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Writes a batch's results in two versions: one to retain, and one to send, which has a higher size limit. The two differ only for long
/// results and for reads, which a client receives once but cannot request again.
/// </summary>
/// <remarks>
/// Short commands can request long results, so results above <see cref="ShortBytes"/> share the budget given to <see cref="Begin"/>. The
/// first result that does not fit exhausts the budget, and the state machine learns this before reading more.
/// </remarks>
internal sealed class ReplyWriter(ProtocolLimits limits, SessionRules rules)
{
    /// <summary>Results up to this length always fit, and do not count against the budget.</summary>
    public const int ShortBytes = 2048;

    private readonly ResultWriter _kept = new();
    private readonly ResultWriter _sent = new();
    private readonly int _maxKept = limits.MaxBlockBytes;
    private readonly int _maxSent = Math.Max(limits.MaxBlockBytes, ClientTable.MaxLongBytes);
    private long _room;
    private long _readRoom;
    private bool _isReading;
    private bool _differ;

    /// <summary>Bytes to retain.</summary>
    public int Length => _kept.Length;

    public ResultBudget LongBytes { get; private set; }

    /// <summary>Whether the version to send has the result of a read, and so may differ between replicas.</summary>
    public bool HasReads { get; private set; }

    /// <summary>What has been written since <see cref="OpenResult"/> or <see cref="OpenRead"/>.</summary>
    public ReadOnlySpan<byte> Open => _isReading ? _sent.Open : _kept.Open;

    public void Begin(ResultBudget room)
    {
        _kept.Clear();
        (_room, _readRoom) = room;
        LongBytes = default;
        _differ = _isReading = HasReads = false;
    }

    public IBufferWriter<byte> OpenResult()
    {
        var room = rules.RoomForResult(Math.Max(_room, ShortBytes), _maxKept - _kept.Length);
        _kept.OpenResult((int)Math.Min(room, int.MaxValue));
        return _kept;
    }

    /// <summary>Opens a result that is only sent. Nothing that is retained depends on it.</summary>
    public IBufferWriter<byte> OpenRead()
    {
        if (!_differ)
            BeginSent(_kept.Written);
        _isReading = HasReads = true;
        _kept.WriteStatus(CommandStatus.ResultForgotten);
        _sent.OpenResult((int)Math.Max(_readRoom, ShortBytes));
        return _sent;
    }

    public void CloseResult(CommandStatus status = CommandStatus.Executed)
    {
        if (_isReading)
        {
            _isReading = false;
            LongBytes = LongBytes with { Reads = LongBytes.Reads + Charge(_sent, ref _readRoom) };
            _sent.CloseResult(_maxSent, status);
            return;
        }

        LongBytes = LongBytes with { Commands = LongBytes.Commands + Charge(_kept, ref _room) };
        if (!_differ && !_kept.IsTooLong && _kept.Exceeds(_maxKept))
            BeginSent(_kept.WrittenBefore);

        if (_differ && _kept.IsTooLong)
        {
            _sent.WriteStatus(CommandStatus.ResultForgotten);
        }
        else if (_differ)
        {
            _sent.OpenResult();
            _sent.Write(_kept.Open);
            _sent.CloseResult(_maxSent, status);
        }

        _kept.CloseResult(_maxKept, status);
    }

    public void WriteStatus(CommandStatus status)
    {
        _kept.WriteStatus(status);
        if (_differ)
            _sent.WriteStatus(status);
    }

    public (ReadOnlyMemory<byte> Kept, ReadOnlyMemory<byte> Sent) ToArrays()
    {
        ReadOnlyMemory<byte> kept = _kept.Written.ToArray();
        return (kept, _differ ? _sent.Written.ToArray() : kept);
    }

    /// <summary>Takes the open result from a budget, and returns the bytes that it has used.</summary>
    private static int Charge(ResultWriter result, ref long room)
    {
        var bytes = !result.IsTooLong && result.Open.Length > ShortBytes ? result.Open.Length : 0;
        room = result.IsTooLong ? 0 : Math.Max(0, room - bytes);
        return bytes;
    }

    private void BeginSent(ReadOnlySpan<byte> common)
    {
        _sent.Clear();
        _sent.Write(common);
        _differ = true;
    }
}

/// <summary>Reusable buffer for a batch's results. The state machine writes in place, after space reserved for status and length.</summary>
internal sealed class ResultWriter : IResultWriter
{
    private byte[] _buffer = new byte[4096];
    private int _resultStart;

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

    public void GiveUp() => IsTooLong = true;

    /// <summary>Closes the result, or discards it if the total would exceed the limit.</summary>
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
