using System.Security.Cryptography;

namespace HotStuff.Consensus;

/// <summary>The batches of a block. Their bytes need not be contiguous.</summary>
internal static class Payload
{
    /// <summary>Copies the batches into one array, after a prefix.</summary>
    public static byte[] Join(ReadOnlySpan<byte> prefix, IReadOnlyList<CommandBatch> batches)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(prefix.Length + batches.Sum(batch => batch.Encoded.Length));
        var writer = new CanonicalWriter(bytes);
        writer.Bytes(prefix);
        foreach (var batch in batches)
            writer.Bytes(batch.Encoded.Span);
        return bytes;
    }

    /// <summary>Whether the batches have this total length, and would be valid within these limits if read from one buffer.</summary>
    public static bool IsValid(IReadOnlyList<CommandBatch> batches, int length, ProtocolLimits limits) =>
        batches.Sum(batch => (long)batch.Encoded.Length) == length
        && batches.Sum(batch => (long)batch.Count) <= limits.MaxBlockCommands
        && batches.All(batch => CommandBatch.TryReadAll(batch.Encoded, limits) is not null);

    /// <summary>SHA-256 of the batches' encodings.</summary>
    public static Digest DigestOfBytes(IReadOnlyList<CommandBatch> batches)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var batch in batches)
            hash.AppendData(batch.Encoded.Span);
        return new Digest(hash.GetHashAndReset());
    }

    /// <summary>
    /// SHA-256 of a salt and the batches' encodings, each with its <see cref="CommandBatch.BodyDigest"/> in place of its body.
    /// </summary>
    /// <remarks>A batch's header tells whether a proof follows, so no two lists of batches give the same input.</remarks>
    public static Digest DigestOfBatches(IEnumerable<CommandBatch> batches, ReadOnlySpan<byte> salt = default)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(salt);
        foreach (var batch in batches)
        {
            hash.AppendData(batch.Encoded.Span[..^batch.Body.Length]);
            hash.AppendData(batch.BodyDigest.ToArray());
        }

        return new Digest(hash.GetHashAndReset());
    }
}
