using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>When and for whom a batch ran. It is kept with the results, so that every replica signs the same for a retry.</summary>
/// <param name="Time">The block's time.</param>
/// <param name="Member">The <see cref="ClientGrant.Owner"/> of the session; zero on chains without authorities.</param>
internal sealed record Origin(DateTimeOffset Time, Digest Member)
{
    public const int Size = 8 + Digest.Size;

    /// <summary>The highest view that a receipt may name, because JavaScript must read it exactly. No restore reaches it.</summary>
    public static View MaxView => new((1L << 53) - 1);

    /// <summary>Null if the Unix time is no block's, as zero is not.</summary>
    public static Origin? Of(long milliseconds, Digest member) =>
        milliseconds > 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new Origin(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds), member)
            : null;

    /// <summary>Writes zeros for null.</summary>
    public static void Write(ref CanonicalWriter writer, Origin? origin)
    {
        writer.Int64(origin?.Time.ToUnixTimeMilliseconds() ?? 0);
        writer.Digest(origin?.Member ?? default);
    }

    /// <summary>Extends the statement of a reply to that of a receipt. No other statement with that tag has this length.</summary>
    public byte[] Extend(byte[] reply, View settled)
    {
        var writer = new CanonicalWriter(stackalloc byte[Size + 8]);
        Write(ref writer, this);
        writer.Int64(settled.Number);
        return [.. reply, .. writer.Written];
    }
}
