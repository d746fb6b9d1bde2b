namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>For each replica the set of blocks that its status may name; empty for a replica without a status.</summary>
internal sealed record Named(int First, int Second, int Third, int Byzantine)
{
    /// <summary>All collections of statuses: each replica names one of its blocks, or its status is missing.</summary>
    public IEnumerable<Named> Choices() =>
        from first in OneOrNone(First)
        from second in OneOrNone(Second)
        from third in OneOrNone(Third)
        from byzantine in OneOrNone(Byzantine)
        select new Named(first, second, third, byzantine);

    /// <summary>The replicas that have a status, with the block that it names.</summary>
    public IEnumerable<(int Replica, int Block)> Statuses() =>
        new[] { First, Second, Third, Byzantine }.Index().Where(named => named.Item != 0)
            .Select(named => (named.Index, Proposals.LastOf(named.Item)));

    private static IEnumerable<int> OneOrNone(int blocks) => Proposals.In(blocks).Select(block => 1 << block).Append(0);
}
