using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Writes a batch's results twice: to retain, and to send under a higher limit. The two differ only for long results, which a client
/// receives but cannot request again.
/// </summary>
/// <remarks>
/// Short commands can request long results, so results above <see cref="ShortBytes"/> share the budget given to <see cref="Begin"/>. The
/// first that does not fit exhausts it, and the state machine learns this before reading more. For compatibility, chains with unsigned
/// commands still keep every result that fits the retention limit.
/// </remarks>
internal sealed class ReplyWriter(ProtocolLimits limits)
{
    /// <summary>Results up to this length always have room.</summary>
    public const int ShortBytes = 2048;

    private readonly ResultWriter _kept = new();
    private readonly ResultWriter _sent = new();
    private readonly int _maxKept = limits.MaxBlockBytes;
    private readonly int _maxSent = Math.Max(limits.MaxBlockBytes, ClientTable.MaxLongBytes);
    private readonly bool _keepsAll = !limits.SignedCommands;
    private long _room;
    private bool _differ;

    /// <summary>Bytes to retain.</summary>
    public int Length => _kept.Length;

    public long LongBytes { get; private set; }

    public void Begin(long room)
    {
        _kept.Clear();
        (_room, LongBytes, _differ) = (room, 0, false);
    }

    public IBufferWriter<byte> OpenResult()
    {
        var room = Math.Max(_room, ShortBytes);
        if (_keepsAll)
            room = Math.Max(room, _maxKept - _kept.Length);
        _kept.OpenResult((int)Math.Min(room, int.MaxValue));
        return _kept;
    }

    public void CloseResult(CommandStatus status = CommandStatus.Executed)
    {
        if (_kept.IsTooLong)
            _room = 0;
        else if (_kept.Open.Length > ShortBytes)
            Charge(_kept.Open.Length);

        if (!_differ && !_kept.IsTooLong && _kept.Exceeds(_maxKept))
        {
            _sent.Clear();
            _sent.Write(_kept.WrittenBefore);
            _differ = true;
        }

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

    private void Charge(int bytes)
    {
        _room = Math.Max(0, _room - bytes);
        LongBytes += bytes;
    }
}
