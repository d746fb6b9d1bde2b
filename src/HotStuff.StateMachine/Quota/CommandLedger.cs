using System.Buffers;
using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Each member's usage of the <see cref="ProtocolLimits.HistoryQuota"/>, as a leaky bucket in block time. It is replicated, so that all
/// gateways count together and no restart resets it. Execution only counts: a batch is in the history by then. Immutable.
/// </summary>
internal sealed record CommandLedger(long Quota)
{
    /// <summary>The headers and certificates of the blocks that commit one block on an idle chain.</summary>
    public const int BlockOverhead = 2048;

    /// <summary>The shortest pause between two ticks of a host, in milliseconds.</summary>
    public const int TickPause = 50;

    // A faulty leader can order any number of a stolen key's batches. That must not lock the key's owner out for days.
    private const int MaxQuotasUsed = 3;

    /// <summary>Each owner's usage at its last batch, and that time in Unix milliseconds.</summary>
    private ImmutableSortedDictionary<string, (long Bytes, long At)> Members { get; init; } =
        ImmutableSortedDictionary.Create<string, (long Bytes, long At)>(StringComparer.Ordinal);

    /// <summary>The ledger of an epoch, which continues that of the previous one; null without a quota.</summary>
    public static CommandLedger? Under(ProtocolLimits limits, CommandLedger? earlier = null) =>
        limits.HistoryQuota is { } quota ? (earlier ?? new CommandLedger(quota)) with { Quota = quota } : null;

    public long UsedBy(string owner, DateTimeOffset now)
    {
        var (bytes, at) = Members.GetValueOrDefault(owner);
        var drained = (Int128)Math.Max(0, now.ToUnixTimeMilliseconds() - at) * Quota / TimeSpan.MillisecondsPerHour;
        return (long)Int128.Max(0, Math.Min(bytes, MaxQuotasUsed * Quota) - drained);
    }

    /// <summary>Ticks at a host's pace are free, or one member's timers would use up the quotas of the others.</summary>
    public bool HasFreeTick(string owner, DateTimeOffset now) =>
        now.ToUnixTimeMilliseconds() - Members.GetValueOrDefault(owner).At >= TickPause;

    public StorageUsage Usage(DateTimeOffset now) =>
        new(Quota, [.. Members.Keys.Select(owner => new MemberUsage(owner, UsedBy(owner, now)))]);

    public CommandLedger Charge(string owner, long bytes, DateTimeOffset now)
    {
        // Former members must not stay permanently.
        var kept = Members.Count < ClientAuthorities.MaxKeys || Members.ContainsKey(owner)
            ? Members
            : Members.RemoveRange(Members.Keys.Where(other => UsedBy(other, now) == 0));
        return this with { Members = kept.SetItem(owner, (UsedBy(owner, now) + bytes, now.ToUnixTimeMilliseconds())) };
    }

    /// <summary>Writes the number of owners (4 bytes), and for each in order its id (32), usage (8) and time (8).</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(4 + (Members.Count * (BatchProof.KeySize + 8 + 8))));
        writer.Int32(Members.Count);
        foreach (var (owner, (bytes, at)) in Members)
        {
            writer.Bytes(Convert.FromHexString(owner));
            writer.Int64(bytes);
            writer.Int64(at);
        }

        destination.Advance(writer.Length);
    }

    /// <summary>Adds the owners of an untrusted snapshot; null if it is malformed.</summary>
    public CommandLedger? TryRead(ref CanonicalReader reader)
    {
        var (count, members) = (reader.Int32(), Members.ToBuilder());
        for (var i = 0; i < count; i++)
        {
            var (owner, bytes, at) = (Convert.ToHexStringLower(reader.Take(BatchProof.KeySize)), reader.Int64(), reader.Int64());
            if (reader.Failed || bytes < 0 || at < 0 || !members.TryAdd(owner, (bytes, at)))
                return null;
        }

        return reader.Failed || count < 0 ? null : this with { Members = members.ToImmutable() };
    }
}
