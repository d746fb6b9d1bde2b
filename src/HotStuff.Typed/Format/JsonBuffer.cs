using System.Buffers;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>A writer of format 2's JSON with its buffer. Each thread reuses one, because a new writer soon allocates 4 KiB.</summary>
internal sealed class JsonBuffer : IDisposable
{
    private const int MaxReusedBytes = 64 * 1024;

    // The depth is the reader's limit, so that every row that is written can be read.
    private static readonly JsonWriterOptions Options = new() { Encoder = Utf8TextEncoder.Instance, SkipValidation = true, MaxDepth = 64 };

    [ThreadStatic]
    private static JsonBuffer? _idle;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    private JsonBuffer() => Writer = new Utf8JsonWriter(_bytes, Options);

    public Utf8JsonWriter Writer { get; }

    /// <summary>Takes an empty buffer. Calls may be nested, as when a lazy response writes a row.</summary>
    public static JsonBuffer Rent()
    {
        var buffer = _idle ?? new JsonBuffer();
        _idle = null;
        return buffer;
    }

    public byte[] ToArray()
    {
        Writer.Flush();
        return _bytes.WrittenSpan.ToArray();
    }

    public void Dispose()
    {
        Writer.Reset();
        _bytes.ResetWrittenCount();
        if (_bytes.Capacity <= MaxReusedBytes)
            _idle = this;
    }
}
