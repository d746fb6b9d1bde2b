namespace HotStuff.Consensus;

/// <summary>Basic HotStuff (paper, algorithm 2): prepare, pre-commit and commit in one view.</summary>
/// <remarks>
/// Blocks extend a prepare QC (paper: prepareQC). A pre-commit QC locks (lockedQC); a commit QC decides. The next proposal carries the
/// commit QC (DECIDE). Collecting it tells the next leader more than a quorum of NEW-VIEW messages would.
/// <para>
/// Safety (paper, theorem 2). Let b be decided in view v, and w be the first later conflicting block with a prepare QC.
/// 1. A quorum locked on b before voting to commit it.
/// 2. An honest validator also voted for w, with a lock of view v or above.
/// 3. So w extends that lock or a higher QC: either way a block c certified in view v or above.
/// 4. In view v, c is b. Above v, c extends b, since w is the first conflict.
/// 5. So w extends b: a contradiction.
/// </para>
/// </remarks>
internal sealed class BasicRules : IProtocolRules
{
    public string Name => "basic";

    public IReadOnlyList<Phase> Phases { get; } = [Phase.Prepare, Phase.PreCommit, Phase.Commit];

    public bool WaitsAfterTimeout => false;

    public bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree) =>
        Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block));

    public QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree) =>
        Decisions.Locks((byte)seen.Statement.Phase) && Decisions.MovesLock(seen.View.Number, @lock.View.Number) ? seen : @lock;

    public Block? CommitAfter(QuorumCertificate seen, BlockTree tree) =>
        Decisions.Decides((byte)seen.Statement.Phase) ? tree.Find(seen.Block) : null;
}
