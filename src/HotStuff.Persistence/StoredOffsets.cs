using Akka.Persistence.Query;

namespace HotStuff.Persistence;

/// <summary>
/// Converts between positions in a space and the offsets that applications store. A restore uses positions again, so the high bits of an
/// offset name its history. They are 0 until the first restore, and leave the offset exact as a double.
/// </summary>
internal static class StoredOffsets
{
    private const int PositionBits = 40;
    private const int Histories = 8191;

    public static Sequence Of(long position, long history) =>
        new(position == 0 || history == 0 ? position : ((1 + (history % Histories)) << PositionBits) + position);

    /// <summary>Returns the position of an offset, and throws unless the space has reached it in this history.</summary>
    public static long PositionOf(long offset, long end, long history, string space)
    {
        var position = offset & ((1L << PositionBits) - 1);
        if (position > end)
        {
            throw new InvalidOperationException(
                $"the offset {offset} is beyond the last offset {Of(end, history).Value} of the space {space}, so it comes from another "
                + "journal or space, or from before a restore; reset the stored offset");
        }

        return position == 0 || Of(position, history).Value == offset ? position : throw new InvalidOperationException(
            $"the offset {offset} is from before the chain's last restore or salvage, or from another journal, so it may name another "
            + "event; rebuild the projection from NoOffset. If the chain still has all events that the projection has processed, "
            + $"continue with {Of(position, history).Value}");
    }
}
