using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>A client asks for receipts by giving its batch an odd <see cref="CommandBatch.ValidUntil"/>.</summary>
/// <remarks>
/// Only one replica gets the batch from the client, but all of them reply. This bit reaches them with the block, under the client's
/// signature, and in every data format. It affects only how results are signed.
/// </remarks>
internal static class ReceiptMark
{
    /// <summary>False for a batch that never expires, such as an unsigned one.</summary>
    public static bool IsOn(CommandBatch batch) => batch.ValidUntil.Number != long.MaxValue && IsIn(batch.ValidUntil);

    public static bool IsIn(Height validUntil) => long.IsOddInteger(validUntil.Number);

    /// <summary>Returns the first height from <paramref name="atLeast"/> on that has the mark, or lacks it.</summary>
    public static Height ValidUntil(long atLeast, bool isMarked) => new(long.IsOddInteger(atLeast) == isMarked ? atLeast : atLeast + 1);
}
