using System.Buffers;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>A writer of format 2's JSON with its buffer. Each thread reuses them, because a new writer soon allocates 4 KiB.</summary>
internal sealed class JsonBuffer : IDisposable
{
    // Enough for a usual page of rows. Arrays of its size cause full garbage collections.
    private const int MaxReusedBytes = 512 * 1024;

    [ThreadStatic]
    private static JsonBuffer? _idleForRows;

    [ThreadStatic]
    private static JsonBuffer? _idleForResponses;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    private JsonBuffer(int maxDepth) =>
        Writer = new Utf8JsonWriter(_bytes, new() { Encoder = Utf8TextEncoder.Instance, SkipValidation = true, MaxDepth = maxDepth });

    public Utf8JsonWriter Writer { get; }

    /// <summary>Valid until the buffer is disposed.</summary>
    public ReadOnlySpan<byte> Written
    {
        get
        {
            Writer.Flush();
            return _bytes.WrittenSpan;
        }
    }

    /// <summary>Takes an empty buffer for a row or a response. Calls may be nested, as when a lazy response writes a row.</summary>
    public static JsonBuffer Rent(int maxDepth = TypedJson.MaxRowDepth)
    {
        ref var idle = ref IdleFor(maxDepth);
        var buffer = idle ?? new JsonBuffer(maxDepth);
        idle = null;
        return buffer;
    }

    public void Dispose()
    {
        Writer.Reset();
        _bytes.ResetWrittenCount();
        if (_bytes.Capacity <= MaxReusedBytes)
            IdleFor(Writer.Options.MaxDepth) = this;
    }

    private static ref JsonBuffer? IdleFor(int depth) => ref depth == TypedJson.MaxRowDepth ? ref _idleForRows : ref _idleForResponses;
}
