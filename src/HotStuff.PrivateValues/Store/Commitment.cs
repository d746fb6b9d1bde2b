using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace HotStuff.PrivateValues;

/// <summary>
/// The SHA-256 of a value's sender, id, salt and bytes. Without the salt, anybody could test guesses. With the sender, no member can claim
/// another's commitment and disclose it later as its own.
/// </summary>
internal static class Commitment
{
    public const int SaltBytes = 32;
    public const int ChunkBytes = 256 * 1024;

    public static byte[] Of(string sender, Guid id, ReadOnlySpan<byte> salted)
    {
        using var hash = Begin(sender, id);
        hash.AppendData(salted);
        return hash.GetHashAndReset();
    }

    public static bool Matches(ValueRow row, ReadOnlySpan<byte> salted) =>
        Of(row.Sender, row.Id, salted).AsSpan().SequenceEqual(row.Commitment);

    /// <summary>Copies salt and value up to the end of the source or a limit.</summary>
    public static async Task<(byte[] Commitment, long Length)> CopyAsync(
        IncrementalHash hash, Stream from, Stream to, long limit, CancellationToken cancellation)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            var length = 0L;
            while (length < limit)
            {
                var chunk = buffer.AsMemory(0, (int)Math.Min(ChunkBytes, limit - length));
                var read = await from.ReadAtLeastAsync(chunk, chunk.Length, throwOnEndOfStream: false, cancellation);
                if (read == 0)
                    break;
                hash.AppendData(buffer, 0, read);
                await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
                length += read;
            }

            return (hash.GetHashAndReset(), length);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        }
    }

    public static IncrementalHash Begin(string sender, Guid id)
    {
        var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.ASCII.GetBytes($"hotstuff/private-value/1/{sender}/{id}/"));
        return hash;
    }
}
