using System.Numerics;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>What a client tells all replicas in the lowest six bits of a batch's <see cref="CommandBatch.ValidUntil"/>.</summary>
/// <remarks>
/// Only one replica gets the batch from the client, but all of them reply and keep results. These bits reach them with the block, under the
/// client's signature, and in every data format.
/// </remarks>
/// <param name="WantsReceipts">The lowest bit. It affects only how results are signed.</param>
/// <param name="Lag">The other five bits. The client has all results up to 2^Lag commands before the batch's first.</param>
internal readonly record struct BatchMarks(bool WantsReceipts, int Lag)
{
    private const int Mask = 0b111111;

    /// <summary>The marks of a batch that follows the oldest command without a result by this many sequence numbers.</summary>
    public static BatchMarks Behind(long awaited, bool wantsReceipts) =>
        new(wantsReceipts, BitOperations.Log2(BitOperations.RoundUpToPowerOf2((ulong)awaited + 1)));

    /// <summary>A batch that never expires, such as an unsigned one, wants no receipts.</summary>
    public static BatchMarks In(Height validUntil) =>
        new(validUntil.Number != long.MaxValue && long.IsOddInteger(validUntil.Number), (int)(validUntil.Number & Mask) >> 1);

    /// <summary>The sequence number up to which the batch's client will not ask for a result again.</summary>
    public static long AcknowledgedBy(CommandBatch batch) => batch.FirstSequence - (1L << In(batch.ValidUntil).Lag);

    /// <summary>Returns the first height from <paramref name="atLeast"/> on that has these marks.</summary>
    public Height ValidUntil(long atLeast) => new(atLeast + (((Lag << 1) + (WantsReceipts ? 1 : 0) - atLeast) & Mask));
}
