using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Keys and values in commands, results and snapshots: length (LEB128) and bytes.</summary>
internal static class KeyValueFields
{
    public static int SizeOf(ReadOnlySpan<byte> field) => Varint.SizeOf(field.Length) + field.Length;

    public static void Write(IBufferWriter<byte> destination, ReadOnlySpan<byte> field)
    {
        var prefix = Varint.Write(destination.GetSpan(Varint.MaxSize), field.Length);
        destination.Advance(prefix);
        destination.Write(field);
    }

    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> field)
    {
        field = [];
        if (!Varint.TryRead(ref bytes, out var length) || length > bytes.Length)
            return false;
        field = bytes[..length];
        bytes = bytes[length..];
        return true;
    }
}

/// <summary>
/// Reads <see cref="KeyValueFields"/> from an untrusted stream of any length. Allocates memory only for bytes that actually arrive,
/// whatever length is claimed.
/// </summary>
internal sealed class FieldReader(Stream stream)
{
    private const int BufferSize = 64 * 1024;

    private byte[] _buffer = new byte[BufferSize];
    private int _start;
    private int _end;
    private long _read;

    public long Position => _read - (_end - _start);

    public bool IsAtEnd => !Fill(1);

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>The next bytes, or fewer at the end.</summary>
    public ReadOnlySpan<byte> Take(int length)
    {
        Fill(length);
        var taken = Unread[..Math.Min(length, Unread.Length)];
        _start += taken.Length;
        return taken;
    }

    public byte[]? TryReadField()
    {
        Fill(Varint.MaxSize);
        var rest = Unread;
        if (!Varint.TryRead(ref rest, out var length))
            return null;
        _start = _end - rest.Length;
        return Fill(length) ? Take(length).ToArray() : null;
    }

    private bool Fill(int length)
    {
        while (_end - _start < length)
        {
            if (_start > 0 && _buffer.Length - _start < length)
            {
                Unread.CopyTo(_buffer);
                (_start, _end) = (0, _end - _start);
            }

            if (_end == _buffer.Length)
                Array.Resize(ref _buffer, (int)Math.Min(2L * _buffer.Length, Array.MaxLength));
            var read = stream.Read(_buffer, _end, _buffer.Length - _end);
            if (read == 0)
                return false;
            _end += read;
            _read += read;
        }

        return true;
    }
}
