using System.Buffers.Binary;
using System.Text.Encodings.Web;
using System.Text.Json;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>JSON messages with a four-byte, big-endian length prefix. Input is untrusted. All limits are in bytes.</summary>
internal sealed class FrameChannel(Stream stream, int maxRead)
{
    public const int MaxCallerFrame = 16 * 1024;

    public const int MaxNodeFrame = 4 * 1024 * 1024;

    private const int LengthSize = 4;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = StateMachine.Shown.MaxDepth,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly FrameReader _frames = new(new LengthPrefix(LengthSize, 1, maxRead));

    /// <summary>Returns false without writing if the message is too long. Cancellation may leave a partial frame.</summary>
    public async Task<bool> WriteAsync<T>(T message, int maxBytes, CancellationToken cancellation)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(message, Options);
        if (json.Length > maxBytes)
            return false;

        byte[] bytes = [.. new byte[LengthSize], .. json];
        BinaryPrimitives.WriteInt32BigEndian(bytes, json.Length);
        await stream.WriteAsync(bytes, cancellation);
        await stream.FlushAsync(cancellation);
        return true;
    }

    /// <summary>Reads a message; null at the stream's end. The timeouts are for the first byte and for the rest.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    /// <exception cref="IOException">The connection broke, or the message is truncated.</exception>
    /// <exception cref="OperationCanceledException">It timed out or was canceled.</exception>
    public async Task<T?> ReadAsync<T>(TimeSpan idle, TimeSpan whole, TimeProvider time, CancellationToken cancellation)
        where T : class
    {
        using var late = new CancellationTokenSource(idle, time);
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        if (_frames.IsEmpty && !await ReceiveAsync(bound.Token))
            return null;
        late.CancelAfter(whole);
        while (!_frames.HasNext)
        {
            if (!await ReceiveAsync(bound.Token))
                throw new EndOfStreamException("the connection closed in the middle of a message");
        }

        return _frames.TryRead(out var json)
            ? Decode<T>(json.Span)
            : throw new InvalidDataException($"a frame of {_frames.BadLength} bytes; allowed: 1 to {maxRead}");
    }

    private async Task<bool> ReceiveAsync(CancellationToken cancellation)
    {
        var read = await stream.ReadAsync(_frames.Free, cancellation);
        _frames.Advance(read);
        return read > 0;
    }

    private static T Decode<T>(ReadOnlySpan<byte> json)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Options) ?? throw new InvalidDataException("the message is null");
        }
        catch (Exception exception) when (exception is JsonException or NotSupportedException)
        {
            // NotSupportedException means that "kind" is missing.
            throw new InvalidDataException("not a message", exception);
        }
    }
}
