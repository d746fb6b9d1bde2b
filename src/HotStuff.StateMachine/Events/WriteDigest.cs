using System.Security.Cryptography;

namespace HotStuff.StateMachine.Events;

/// <summary>Tells a retry from another write. Of two writes with one digest, the second would be acknowledged but not stored.</summary>
internal static class WriteDigest
{
    public static ReadOnlyMemory<byte> Of(WireReader request, in CommandContext context) =>
        SHA256.HashData(request.Rest.Span).AsMemory(0, EventFormats.Of(context).WriteDigestBytes);

    /// <summary>The stored digest is empty before the first write, and short if the last write was before typed format 4.</summary>
    public static bool Matches(ReadOnlyMemory<byte> digest, ReadOnlyMemory<byte> stored) =>
        !stored.IsEmpty && digest.Span.StartsWith(stored.Span);
}
