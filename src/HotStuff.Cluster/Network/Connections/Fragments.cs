using System.Buffers;

namespace HotStuff.Network;

/// <summary>
/// Reassembles the fragments of one connection. Each fragment has a flags byte (1 first, 2 last), the message's manifest (2 bytes), and a
/// part of the message.
/// </summary>
internal sealed class Fragments
{
    public const int PrefixBytes = 3;

    private const byte First = 1;
    private const byte Last = 2;

    private ArrayBufferWriter<byte>? _message;

    public static OutboundFrame Of(OutboundFrame whole, ReadOnlySpan<byte> part, bool isFirst, bool isLast)
    {
        var flags = (byte)((isFirst ? First : 0) | (isLast ? Last : 0));
        return new(Manifests.Fragment, [flags, (byte)whole.Manifest[0], (byte)whole.Manifest[1], .. part, .. isLast ? whole.Suffix : []]);
    }

    public static ReadOnlySpan<byte> ManifestOf(ReadOnlySpan<byte> fragment) =>
        fragment.Length > PrefixBytes ? fragment[1..PrefixBytes] : [];

    /// <summary>Returns the message after its last fragment. Drops a message that lacks its first fragment or exceeds the limit.</summary>
    public ReadOnlyMemory<byte>? Add(ReadOnlySpan<byte> fragment, int maxBytes)
    {
        var message = (fragment[0] & First) != 0 ? new ArrayBufferWriter<byte>() : _message;
        var (bytes, isLast) = (fragment.Length - PrefixBytes, (fragment[0] & Last) != 0);
        message = message?.WrittenCount + bytes <= maxBytes ? message : null;
        message?.Write(fragment[PrefixBytes..]);
        _message = isLast ? null : message;
        return isLast ? message?.WrittenMemory : null;
    }
}
