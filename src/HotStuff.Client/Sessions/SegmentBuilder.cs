using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Collects commands with consecutive sequence numbers into one encoded <see cref="CommandSegment"/>.</summary>
internal sealed class SegmentBuilder
{
    private const int InitialBytes = 4096;

    private readonly ClientIdentity _identity;
    private byte[] _buffer = [];
    private int _length;
    private long _firstSequence;

    public SegmentBuilder(ClientIdentity identity) => _identity = identity;

    public int Count { get; private set; }

    public int SizeWith(ReadOnlyMemory<byte> command) =>
        (Count == 0 ? _identity.SegmentOverhead : _length) + Varint.SizeOf(command.Length) + command.Length;

    public void Add(long sequence, ReadOnlyMemory<byte> command)
    {
        var size = SizeWith(command);
        if (Count == 0)
        {
            _firstSequence = sequence;
            _length = _identity.SegmentOverhead;
        }

        if (_buffer.Length < size)
            Array.Resize(ref _buffer, Math.Max(size, Math.Max(InitialBytes, _buffer.Length * 2)));
        _length += Varint.Write(_buffer.AsSpan(_length), command.Length);
        command.Span.CopyTo(_buffer.AsSpan(_length));
        _length += command.Length;
        Count++;
    }

    public PendingSegment Take(long now)
    {
        var segment = _identity.Seal(_buffer.AsMemory(0, _length), _firstSequence, Count, now);

        // The next batch is probably as long.
        _buffer = new byte[Math.Max(InitialBytes, _length)];
        Count = 0;
        return segment;
    }
}
