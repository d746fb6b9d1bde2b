namespace HotStuff.Consensus;

/// <summary>
/// Commits after one voting round, in two message delays. Needs n >= 5f-1 (4 for f = 1), a tight bound (Abraham, Nayak, Ren, Xiang, arXiv
/// 2102.07240; Kuznetsov, Tonkikh, Zhang, arXiv 2102.12825).
/// </summary>
/// <remarks>
/// Votes are broadcast, so each replica forms the QC. There is no lock. Instead, after a timeout each replica sends the new leader its
/// status, which names the block that it last voted for. <see cref="StatusCertificate"/> has the safety argument.
/// </remarks>
internal sealed class FastRules : IProtocolRules
{
    public string Name => "fast";

    public IReadOnlyList<Phase> Phases { get; } = [Phase.Generic];

    public bool WaitsAfterTimeout => false;

    public bool CommitsInOneRound => true;

    /// <summary>Always true: justifies are checked before blocks enter the tree.</summary>
    public bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree) => true;

    public QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree) => @lock;

    public Block? CommitAfter(QuorumCertificate seen, BlockTree tree) =>
        seen.Statement.Phase == Phase.Generic ? tree.Find(seen.Block) : null;
}
