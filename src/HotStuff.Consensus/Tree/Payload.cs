using System.Security.Cryptography;

namespace HotStuff.Consensus;

/// <summary>The batches of a block. Their bytes need not be contiguous.</summary>
internal static class Payload
{
    /// <summary>Copies the batches into one array, after a prefix.</summary>
    public static byte[] Join(ReadOnlySpan<byte> prefix, IReadOnlyList<CommandSegment> segments)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(prefix.Length + segments.Sum(segment => segment.Encoded.Length));
        var writer = new CanonicalWriter(bytes);
        writer.Bytes(prefix);
        foreach (var segment in segments)
            writer.Bytes(segment.Encoded.Span);
        return bytes;
    }

    /// <summary>Whether the batches have this total length, and would be valid within these limits if read from one buffer.</summary>
    public static bool IsValid(IReadOnlyList<CommandSegment> segments, int length, ProtocolLimits limits) =>
        segments.Sum(segment => (long)segment.Encoded.Length) == length
        && segments.Sum(segment => (long)segment.Count) <= limits.MaxBlockCommands
        && segments.All(segment => CommandSegment.TryReadAll(segment.Encoded, limits) is not null);

    /// <summary>SHA-256 of the batches' encodings.</summary>
    public static Digest DigestOfBytes(IReadOnlyList<CommandSegment> segments)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var segment in segments)
            hash.AppendData(segment.Encoded.Span);
        return new Digest(hash.GetHashAndReset());
    }

    /// <summary>
    /// SHA-256 of a salt and the batches' encodings, each with its <see cref="CommandSegment.BodyDigest"/> in place of its body.
    /// </summary>
    /// <remarks>A batch's header tells whether a proof follows, so no two lists of batches give the same input.</remarks>
    public static Digest DigestOfBatches(IEnumerable<CommandSegment> segments, ReadOnlySpan<byte> salt = default)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(salt);
        foreach (var segment in segments)
        {
            hash.AppendData(segment.Encoded.Span[..^segment.Body.Length]);
            hash.AppendData(segment.BodyDigest.ToArray());
        }

        return new Digest(hash.GetHashAndReset());
    }
}
