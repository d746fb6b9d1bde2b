using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace HotStuff.StateMachine.Events;

/// <summary>Writes non-negative numbers as LEB128, and bytes and text with their length.</summary>
internal sealed class WireWriter
{
    // The default encoding would give two names with different invalid surrogates the same bytes.
    public static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly ArrayBufferWriter<byte> _buffer = new(96);

    public int Length => _buffer.WrittenCount;

    public ReadOnlyMemory<byte> Memory => _buffer.WrittenMemory;

    public ReadOnlySpan<byte> Span => _buffer.WrittenSpan;

    public WireWriter Number(long value)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(value);
        var bytes = _buffer.GetSpan(9);
        var length = 0;
        for (; value > 127; value >>= 7)
            bytes[length++] = (byte)(value | 128);
        bytes[length] = (byte)value;
        _buffer.Advance(length + 1);
        return this;
    }

    public WireWriter Flag(bool value) => Number(value ? 1 : 0);

    public WireWriter Bytes(ReadOnlySpan<byte> bytes) => Number(bytes.Length).Raw(bytes);

    public WireWriter Text(string text)
    {
        var length = Strict.GetByteCount(text);
        Number(length);
        _buffer.Advance(Strict.GetBytes(text, _buffer.GetSpan(length)));
        return this;
    }

    public WireWriter Tags(string[] tags) => tags.Aggregate(Number(tags.Length), (writer, tag) => writer.Text(tag));

    public WireWriter Raw(ReadOnlySpan<byte> bytes)
    {
        _buffer.Write(bytes);
        return this;
    }
}

/// <summary>Reads untrusted fields without throwing. From the first missing or invalid field on, all fields are zero or empty.</summary>
internal sealed class WireReader(ReadOnlyMemory<byte> bytes)
{
    private bool _hasFailed;

    public ReadOnlyMemory<byte> Rest { get; private set; } = bytes;

    public bool HasMore => !Rest.IsEmpty;

    /// <summary>Whether all fields were valid, and no bytes are left.</summary>
    public bool IsComplete => !_hasFailed && Rest.IsEmpty;

    public long Number(long max = long.MaxValue)
    {
        var span = Rest.Span;
        var value = 0L;
        for (var i = 0; i < Math.Min(span.Length, 9); i++)
        {
            value |= (span[i] & 127L) << (7 * i);
            if (span[i] > 127)
                continue;
            Rest = Rest[(i + 1)..];
            return value <= max ? value : Fail(0);
        }

        return Fail(0);
    }

    public bool Flag() => Number(1) == 1;

    public EventIndex Index() => (EventIndex)Number((long)EventIndex.Ids);

    public ReadOnlyMemory<byte> Bytes(int max = int.MaxValue)
    {
        var length = (int)Number(max);
        if (length > Rest.Length)
            return Fail(ReadOnlyMemory<byte>.Empty);
        var read = Rest[..length];
        Rest = Rest[length..];
        return read;
    }

    public string Text(int max = EventLimits.NameBytes) =>
        Bytes(max).Span is var text && Utf8.IsValid(text) ? Encoding.UTF8.GetString(text) : Fail("");

    public string[] Tags()
    {
        var tags = new string[Number(Math.Min(Rest.Length, EventLimits.TagsPerEvent))];
        for (var i = 0; i < tags.Length; i++)
            tags[i] = Text();
        return tags;
    }

    private T Fail<T>(T empty)
    {
        (_hasFailed, Rest) = (true, default);
        return empty;
    }
}
