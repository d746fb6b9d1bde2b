namespace HotStuff.Consensus;

/// <summary>
/// The height that a replica must execute before it answers a linearizable query. It covers every command that may have been committed
/// with this replica's vote (docs/internals/reads.md, proofs/Reads.dfy).
/// </summary>
internal readonly record struct ReadIndex(Epoch Epoch, Height Height)
{
    /// <summary>Null if the record and the tree do not show how far the replica's votes reach.</summary>
    public static ReadIndex? Of(SafetyRecord record, BlockTree tree, IProtocolRules rules)
    {
        // The votes that commit a block come from replicas that have locked it. The one-round protocol commits without a lock.
        var promised = rules.CommitsInOneRound && record.LastVote is { } vote ? vote.Statement : record.Lock.Statement;
        var tip = promised.View <= tree.Root.View ? tree.Root : tree.Find(promised.Block);
        // Above a closing block, the next epoch may already commit without this replica.
        if (tip is null || tree.IsClosed(tip))
            return null;
        if (record.Floor > View.Genesis && tip.View <= record.Floor)
            return null;

        // Empty blocks change no state, and an idle chain never commits its last ones.
        while (tip.IsEmpty && tree.ParentOf(tip) is { } parent)
            tip = parent;
        return new ReadIndex(record.Epoch, tip.Height);
    }
}
