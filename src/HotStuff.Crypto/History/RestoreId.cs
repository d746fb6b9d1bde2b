using System.Buffers.Binary;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Identifies one restored data directory. A member approves only a salvage that names its nonce, so no approval serves a later restore.
/// </summary>
/// <param name="Height">The height of the last restored block.</param>
/// <param name="Block">A digest of that block and its epoch, on which all members must agree.</param>
/// <param name="Nonce">A random number.</param>
internal readonly record struct RestoreId(Height Height, UInt128 Block, long Nonce)
{
    /// <summary>How many revocations the restore has given up. A draft from other copies may lack them, and would look harmless.</summary>
    public int Revocations { get; init; }

    public static RestoreId Of(EpochChain kept, Block last, long nonce) =>
        new(last.Height, DigestOf(kept, last.Id, last.Height, last.Time), nonce);

    public static RestoreId? TryParse(string text) =>
        text.Split('-') is [var height, { Length: 32 } block, .. { Length: <= 1 } rest, { Length: 16 } nonce]
        && int.TryParse(rest.FirstOrDefault("0"), NumberStyles.None, CultureInfo.InvariantCulture, out var revocations)
        && long.TryParse(height, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && UInt128.TryParse(block, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var digest)
        && long.TryParse(nonce, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var random)
            ? new RestoreId(new Height(number), digest, random) { Revocations = revocations }
            : null;

    /// <summary>Whether the restore has ended at this block of the latest of these epochs.</summary>
    public bool EndsAt(EpochChain kept, BlockId block, Height height, DateTimeOffset? time) =>
        Height == height && Block == DigestOf(kept, block, height, time);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Height.Number}-{Block:x32}{(Revocations > 0 ? $"-{Revocations}" : "")}-{Nonce:x16}");

    // The block's id covers the rest too, but an approver does not have the block.
    private static UInt128 DigestOf(EpochChain kept, BlockId block, Height height, DateTimeOffset? time)
    {
        var numbers = new byte[2 * sizeof(long)];
        var writer = new CanonicalWriter(numbers);
        writer.Int64(height.Number);
        writer.Int64(time?.ToUnixTimeMilliseconds() ?? -1);
        var opening = kept.End?.Statement.Opening ?? default;
        return BinaryPrimitives.ReadUInt128BigEndian(
            Digest.Of([.. "hotstuff/restored/1"u8, .. opening.Hash.ToArray(), .. block.Hash.ToArray(), .. numbers]).ToArray());
    }
}
