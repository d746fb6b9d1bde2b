using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Limits the unanswered commands of a gateway. Beyond the limit there is a reserve of the same size, for senders that use at most their
/// share: the limit divided by the number of senders with unanswered commands.
/// </summary>
/// <remarks>
/// The first half of the reserve is open to a session that is within its share. An attacker can create sessions at no cost, so the second
/// half is open only to a member that is within its share.
/// </remarks>
internal sealed class PendingLimit(int maxCommands, long maxBytes)
{
    private readonly Dictionary<ClientId, Usage> _sessions = [];
    private readonly Dictionary<Payer, Usage> _members = [];
    private Usage _total;

    public bool TryTake(Payer member, CommandBatch batch)
    {
        var hasRoom = Fits(_total, batch, 1)
            || (Fits(_total, batch, 1.5) && FitsShare(_sessions, batch.Client, batch))
            || (Fits(_total, batch, 2) && FitsShare(_members, member, batch));
        if (hasRoom)
            Count(member, batch, 1);
        return hasRoom;
    }

    public void Release(Payer member, CommandBatch batch) => Count(member, batch, -1);

    private static void Count<TKey>(Dictionary<TKey, Usage> usages, TKey key, CommandBatch batch, int sign)
        where TKey : notnull
    {
        var usage = usages.GetValueOrDefault(key).Plus(batch, sign);
        if (usage == default)
            usages.Remove(key);
        else
            usages[key] = usage;
    }

    private void Count(Payer member, CommandBatch batch, int sign)
    {
        _total = _total.Plus(batch, sign);
        Count(_sessions, batch.Client, batch, sign);
        Count(_members, member, batch, sign);
    }

    private bool FitsShare<TKey>(Dictionary<TKey, Usage> usages, TKey key, CommandBatch batch)
        where TKey : notnull
    {
        var sharers = usages.Count + (usages.TryGetValue(key, out var usage) ? 0 : 1);
        return Fits(usage, batch, 1.0 / sharers);
    }

    private bool Fits(Usage usage, CommandBatch batch, double limits) =>
        usage.Commands + batch.Count <= limits * maxCommands && usage.Bytes + batch.Encoded.Length <= limits * maxBytes;

    private readonly record struct Usage(long Commands, long Bytes)
    {
        public Usage Plus(CommandBatch batch, int sign) =>
            new(Commands + (sign * batch.Count), Bytes + (sign * batch.Encoded.Length));
    }
}
