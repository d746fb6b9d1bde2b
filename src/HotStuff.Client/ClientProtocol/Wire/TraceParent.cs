using System.Diagnostics;
using Google.Protobuf;

namespace HotStuff.ClientProtocol;

/// <summary>Encodes the ids of a recorded span. Trace state and baggage stay with the client, because replicas have other owners.</summary>
internal static class TraceParent
{
    private const int TraceBytes = 16;
    private const int Size = TraceBytes + 8;

    public static ByteString Write(ActivityContext context)
    {
        Span<byte> bytes = stackalloc byte[Size];
        context.TraceId.CopyTo(bytes[..TraceBytes]);
        context.SpanId.CopyTo(bytes[TraceBytes..]);
        return ByteString.CopyFrom(bytes);
    }

    /// <summary>Null if the length is wrong or an id is zero.</summary>
    public static ActivityContext? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Size && bytes[..TraceBytes].ContainsAnyExcept((byte)0) && bytes[TraceBytes..].ContainsAnyExcept((byte)0)
            ? new ActivityContext(
                ActivityTraceId.CreateFromBytes(bytes[..TraceBytes]),
                ActivitySpanId.CreateFromBytes(bytes[TraceBytes..]),
                ActivityTraceFlags.Recorded,
                isRemote: true)
            : null;
}
