namespace HotStuff.Consensus;

/// <summary>Chained HotStuff (paper, algorithm 3): one vote per view; each QC advances its ancestors' phases.</summary>
/// <remarks>
/// In a chain b, b', b'', the QC of b'' locks b' (two-chain). It commits b if their views are consecutive (three-chain). Justifies always
/// certify the parent, so consecutive views replace the paper's dummy blocks.
/// <para>
/// Safety (paper, theorem 2 with lemma 1). Let b, b', b'' be certified in views v, v+1, v+2. Let w be the first later certified block that
/// conflicts with b.
/// 1. Honest voters of b'' saw the QC of b', so they stay locked on view v or above.
/// 2. One of them also voted for w.
/// 3. So w extends that lock or a higher QC: either way a block c certified in view v or above.
/// 4. Up to v+2, c is b, b' or b'', since a view certifies one block. Above, c extends b, since w is the first conflict.
/// 5. So w extends b: a contradiction.
/// </para>
/// </remarks>
internal sealed class ChainedRules : IProtocolRules
{
    public string Name => "chained";

    public IReadOnlyList<Phase> Phases { get; } = [Phase.Generic];

    public bool WaitsAfterTimeout => false;

    public bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree) =>
        Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block));

    public QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree) =>
        tree.Find(seen.Block) is { Justify: var candidate }
        && Decisions.MovesLock(candidate.View.Number, @lock.View.Number) ? candidate : @lock;

    public Block? CommitAfter(QuorumCertificate seen, BlockTree tree) =>
        tree.Find(seen.Block) is { } third
        && tree.ParentOf(third) is { } second
        && tree.ParentOf(second) is { } first
        && Decisions.IsThreeChain(first.View.Number, second.View.Number, third.View.Number)
            ? first
            : null;
}
