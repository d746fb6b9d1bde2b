namespace HotStuff.Consensus;

/// <summary>Pipelined HotStuff-2 (Malkhi and Nayak, ePrint 2023/397): two certified blocks of consecutive views commit the first.</summary>
/// <remarks>
/// After a timeout, a single honest replica may hold the highest lock. The leader therefore waits for the replicas' highest QCs.
/// <para>
/// Safety. Let b and its child b' be certified in views v and v+1. Let w be the first later certified block that conflicts with b.
/// 1. Honest voters of b' saw the QC of b, so they stay locked on view v or above.
/// 2. One of them also voted for w, so w's parent c was certified in view v or above.
/// 3. Up to v+1, c is b or b', since a view certifies one block. Above, c extends b, since w is the first conflict.
/// 4. So w extends b: a contradiction.
/// </para>
/// </remarks>
internal sealed class HotStuff2Rules : IProtocolRules
{
    public string Name => "hotstuff2";

    public IReadOnlyList<Phase> Phases { get; } = [Phase.Generic];

    public bool WaitsAfterTimeout => true;

    public bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree) =>
        Decisions.NotBelowLock(block.Justify.View.Number, @lock.View.Number);

    public QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree) =>
        Decisions.MovesLock(seen.View.Number, @lock.View.Number) ? seen : @lock;

    public Block? CommitAfter(QuorumCertificate seen, BlockTree tree) =>
        tree.Find(seen.Block) is { } second
        && tree.ParentOf(second) is { } first
        && Decisions.IsTwoChain(first.View.Number, second.View.Number)
            ? first
            : null;
}
