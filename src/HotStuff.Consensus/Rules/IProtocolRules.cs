namespace HotStuff.Consensus;

/// <summary>A variant's voting, locking and commit rules, as pure functions. Variants share everything else.</summary>
internal interface IProtocolRules
{
    /// <summary>Name in genesis file and command line.</summary>
    string Name { get; }

    /// <summary>
    /// A view's phases in order, at least one. Each QC starts the next phase. The leader collects votes; the last phase's votes go to the
    /// next leader.
    /// </summary>
    IReadOnlyList<Phase> Phases { get; }

    /// <summary>Whether leaders wait <see cref="PacemakerSettings.Delta"/> for higher QCs after a timeout.</summary>
    bool WaitsAfterTimeout { get; }

    /// <summary>
    /// Whether one voting round commits. Implies broadcast votes, <see cref="Resilience.OneFifth"/>, and a <see cref="StatusCertificate"/>
    /// after timeouts.
    /// </summary>
    bool CommitsInOneRound => false;

    /// <summary>Whether the lock permits a first-phase vote (paper: safeNode). Checks nothing else.</summary>
    bool MayVote(Block block, QuorumCertificate @lock, BlockTree tree);

    /// <summary>The lock after a QC of a block in the tree. Never moves back.</summary>
    QuorumCertificate LockAfter(QuorumCertificate seen, QuorumCertificate @lock, BlockTree tree);

    /// <summary>Newest block committed by a QC of a block in the tree, or null.</summary>
    Block? CommitAfter(QuorumCertificate seen, BlockTree tree);
}

/// <summary>Queries on a variant's phases.</summary>
internal static class PhaseExtensions
{
    /// <summary>Next phase; null after the last or an unknown one.</summary>
    public static Phase? PhaseAfter(this IProtocolRules rules, Phase phase)
    {
        for (var i = 0; i < rules.Phases.Count - 1; i++)
        {
            if (rules.Phases[i] == phase)
                return rules.Phases[i + 1];
        }

        return null;
    }

    /// <summary>Whether the certificate ends its view; the genesis block's ends view 0.</summary>
    public static bool EndsView(this IProtocolRules rules, QuorumCertificate certificate) =>
        certificate.View == View.Genesis || certificate.Statement.Phase == rules.Phases[^1];

    /// <summary>The next view if the QC ends its view, otherwise its own.</summary>
    public static View ViewOpenedBy(this IProtocolRules rules, QuorumCertificate certificate) =>
        rules.EndsView(certificate) ? certificate.View.Next : certificate.View;
}
