namespace HotStuff.Mutations.Tests;

/// <summary>Surviving mutants, each with the reason. If a hunt ever detects one, move it to the tables of mutants.</summary>
[Trait("Run", "long")]
public sealed class RedundantRuleTests
{
    private const string Safety = "src/HotStuff.Consensus/Safety/SafetyRules.cs";
    private const string Chained = "src/HotStuff.Consensus/Rules/ChainedRules.cs";
    private const string Algorithm = "src/HotStuff.Consensus/Algorithm.cs";
    private const string BlockAdmission = "src/HotStuff.Consensus/Voting/BlockAdmission.cs";
    private const string VoteExchange = "src/HotStuff.Consensus/Voting/VoteExchange.cs";
    private const string Proposer = "src/HotStuff.Consensus/Proposing/Proposer.cs";
    private const string MissingBlocks = "src/HotStuff.Consensus/Tree/MissingBlocks.cs";
    private const string ViewChange = "src/HotStuff.Consensus/Pacemaking/ViewChange.cs";
    private const string Tree = "src/HotStuff.Consensus/Tree/BlockTree.cs";
    private const string Verifier = "src/HotStuff.Crypto/Verification/MessageVerifier.cs";
    private const string Ed25519 = "src/HotStuff.Crypto/Signatures/Schemes/Ed25519QuorumScheme.cs";

    internal static readonly RedundantRule[] Rules =
    [
        new(
            "the step of a vote is compared for equality only",
            new Change(Safety, "!IsLater(statement, last) ? Refusal", "statement.View == last.View ? Refusal"),
            ["turmoil chained mixed", "second vote chained"],
            "Replica rejects proposals of views that are over, and a restart enters no view below the last vote's. Removing both rules gives \"a vote in a view that is over\"."),
        new(
            "proposals of views that are over get a vote",
            new Change(Algorithm, "if (block.View < pacemaker.View)", "if (false)"),
            ["turmoil chained mixed", "second vote chained"],
            "SafetyRules votes only in increasing steps."),
        new(
            "SafetyRules lets the lock move backwards",
            new Change(Safety, "if (Decisions.MovesLock(moved.View.Number, Lock.View.Number))", "if (moved.View != Lock.View)"),
            ["turmoil chained mixed", "stale leader chained"],
            "The rules of each variant never return a lower lock. Removing both rules gives \"the lock moves backwards\"."),
        new(
            "the rules of chained let the lock move backwards",
            new Change(Chained, "Decisions.MovesLock(candidate.View.Number, @lock.View.Number) ? candidate", "candidate.View != @lock.View ? candidate"),
            ["turmoil chained mixed", "stale leader chained"],
            "SafetyRules accepts no lower lock, whatever the rules return."),
        new(
            "a leader's second proposal in a view is considered",
            new Change(BlockAdmission, "if (first.Block.Id == block.Id)", "if (true)"),
            ["turmoil chained mixed", "second vote chained"],
            "It gets no second vote. The rule counts the equivocation, and keeps the second block out of the tree."),
        new(
            "a timeout certificate is not broadcast by the replica that formed it",
            new Change(Algorithm, "Observe(certificate); viewChange.BroadcastCertificates();", "Observe(certificate);"),
            ["one dead of four", "two dead of seven"],
            "Complaints are resent until every replica has formed the certificate itself. With the broadcast, a view change takes a linear number of messages."),
        new(
            "a certificate formed for another leader is not broadcast",
            new Change(VoteExchange, "|| leadership.LeaderAfter(certificate) != setup.Self)", "|| certificate.View == View.Genesis)"),
            ["one dead of four", "two dead of seven"],
            "A replica that complains about the certified view gets the certificate in response. The broadcast saves these complaints."),
        new(
            "a block's view need not be above its parent's",
            new Change(Tree, "        && block.View > parent.View\n", ""),
            ["turmoil chained forge", "stale leader chained"],
            "The verifier requires a justify from an earlier view, which is the parent's view, and a quorum has checked this for fetched blocks. The rule is repeated because nothing else states it where blocks are added."),
        new(
            "the justify need not be from the parent's view",
            new Change(Tree, "\n        && (block.Justify.View == parent.View)", ""),
            ["turmoil chained forge", "stale leader chained"],
            "The justify is certified, and honest replicas vote for a block in its own view only."),
        new(
            "a justify from the block's own view or a later one is accepted",
            new Change(Verifier, "if (block.Justify.View >= block.View)\n            return Refusal.WrongParent;\n", ""),
            ["turmoil chained forge"],
            "BlockTree.Fits says the same of blocks whose parent is known, and others are not voted for. Here it is refused before any signature is verified."),
        new(
            "the last vote in a complaint is not verified",
            new Change(Verifier, "(complaint.LastVote is { } vote ? Check(vote) : null)", "((Refusal?)null)"),
            ["forgeries model", "forgeries ed25519"],
            "The vote must be the sender's own, and combining verifies it again. Removing both rules gives \"last votes in complaints are not verified, and may be any replica's\"."),
        new(
            "the last vote in a complaint may be another's",
            new Change(Verifier, "last.Share.Signer != complaint.Share.Signer)", "last.Share.Signer.Index < 0)"),
            ["forgeries model", "forgeries ed25519"],
            "A verified vote is a vote whichever way it comes. The rule bounds what one sender can make others collect."),
        new(
            "ed25519: a certificate may have trailing bytes",
            new Change(Ed25519, "if (combined.Bytes.Length != BitmapSize + (_committee.Quorum * ShareSize))\n            return false;", "if (combined.Bytes.Length < BitmapSize + (_committee.Quorum * ShareSize))\n            return false;"),
            ["forgeries ed25519"],
            "Bytes after the signatures would be ignored. The rule makes the encoding of a certificate unique."),
        new(
            "votes and complaints are signed under one tag",
            new Change("src/HotStuff.Consensus/Encoding/SignedBytes.cs", "hotstuff/complaint/1", "hotstuff/vote/1"),
            ["forgeries model", "turmoil chained forge", "turmoil basic forge"],
            "The statements differ in length today. The tag keeps them apart whatever is added to them."),
        new(
            "hotstuff2: the leader of a view after a timeout does not wait",
            new Change("src/HotStuff.Consensus/Rules/HotStuff2Rules.cs", "public bool WaitsAfterTimeout => true;", "public bool WaitsAfterTimeout => false;"),
            ["turmoil hotstuff2 mixed", "worlds hotstuff2"],
            "A lock that the leader does not know costs it its view, and the complaints about that view tell the next leaders: after the paper's wait one view less is lost. Without last votes and highest certificates in complaints it would cost liveness."),
        new(
            "a repeated batch is not recognized as a whole",
            new Change(
                "src/HotStuff.StateMachine/Execution/ClientTable.cs",
                "if (FindSame(session, batch) is { } same)",
                "if (FindSame(session, batch) is { Count: 0 } same)"),
            ["repeated command", "worlds chained"],
            "Each of its commands is recognized. As a whole it is answered without copying."),
        new(
            "a leader that has complained proposes",
            new Change(Proposer, "recovery.IsRunning || pacemaker.Complaining ||", "recovery.IsRunning ||"),
            ["worlds chained"],
            "Neither the leader nor the other replicas that complained vote for the block. The rule saves a block that is unlikely to be certified."),
        new(
            "a late block whose certificate is known is not accepted",
            new Change(Algorithm, "if (missing.IsTooLate(block))", "if (true)"),
            ["worlds chained"],
            "The block is fetched instead. The rule saves the fetch."),
        new(
            "a proposal whose parent is missing is dropped",
            new Change(MissingBlocks, "_orphans.Add(proposal); FetchIfMissing(block.Justify);", "FetchIfMissing(block.Justify);"),
            ["worlds chained"],
            "The block is fetched once it is certified. The rule avoids losing a vote."),
        new(
            "the other replicas stay idle while a replica is below its floor",
            new Change("src/HotStuff.Consensus/Safety/Recovery.cs", "if (floor > _floorOfPeers)", "if (false)"),
            ["a new disk chained"],
            "The replica's complaints wake the others. The rule saves a timeout."),
        new(
            "a vote is not repeated",
            new Change(Safety, "if (Record.LastVote is { } last && last.Statement == statement)", "if (Record.LastVote is { } last && last.Statement == statement && last.Statement != statement)"),
            ["second vote chained", "worlds chained"],
            "Complaints carry the vote. The rule saves a timeout for a replica that crashed between writing its record and sending the vote."),
        new(
            "basic: a view that is over gets votes of later phases",
            new Change(Algorithm, "|| certified.View != pacemaker.View", ""),
            ["second vote basic", "worlds basic"],
            "SafetyRules votes only in increasing steps, and never in a view that the replica complained about. A vote for a view that it left without a complaint, before any later vote, is as safe as a vote during that view."),
        new(
            "basic: the prepare certificate locks",
            new Change("src/HotStuff.Consensus/Rules/BasicRules.cs", "Decisions.Locks((byte)seen.Statement.Phase) && ", ""),
            ["stale leader basic", "worlds basic"],
            "A lock that comes early is safe. It may be one that a quorum's complaints do not show, which costs a view as in HotStuff-2 and not liveness, because the complaints about that view show it."),
        new(
            "chained: the lock is the certified block itself",
            new Change(Chained, "tree.Find(seen.Block) is { Justify: var candidate }\n        && Decisions.MovesLock(candidate.View.Number, @lock.View.Number) ? candidate : @lock", "seen.View > @lock.View ? seen : @lock"),
            ["stale leader chained", "worlds chained"],
            "As above: this is HotStuff-2's lock without its wait."),
        new(
            "hotstuff2: replicas do not send their certificates to the new leader",
            new Change(ViewChange, "if (setup.Rules.WaitsAfterTimeout && leader != setup.Self) SendCertificates(leader);", ""),
            ["worlds hotstuff2"],
            "The leader's wait after a timeout is for these certificates, and that wait is redundant too (see above)."),
        new(
            "a lagging replica's NextView gets no response",
            new Change(Algorithm, "if (next.HighQc.Step < safety.HighQc.Step) viewChange.SendCertificates(next.Sender);", ""),
            ["worlds chained"],
            "Its complaint gets a response. The rule saves that replica a timeout."),
        new(
            "the entry certificate of a complaint opens no view",
            new Change(Algorithm, "Observe(complaint.EntryCertificate);", ""),
            ["worlds chained"],
            "A lagging replica cannot use the complaint, but the replica that formed the certificate has broadcast it, and responds to complaints. With the rule, the lagging replica catches up on the first message."),
        new(
            "the highest certificate in a complaint is ignored",
            new Change(Algorithm, "Observe(complaint.HighQc);", ""),
            ["worlds chained"],
            "A replica with a higher certificate sends it in response to a NextView, and in hotstuff2 also to the new leader. The rule saves a view."),
        new(
            "a certificate that is not the highest is broadcast by the replica that formed it",
            new Change(Algorithm, "if (certificate.Step <= safety.HighQc.Step) return;", ""),
            ["worlds chained"],
            "A lower certificate does no harm. The rule saves a broadcast."),
    ];

    public static TheoryData<string> Names => [.. Rules.Select(rule => rule.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Removing_the_rule_breaks_no_invariant(string name)
    {
        var rule = Rules.Single(rule => rule.Name == name);
        foreach (var hunt in rule.Hunts)
        {
            var found = AllMutants.Run(rule.Name, hunt, firstSeed: 0);
            Assert.True(found is null, $"{hunt} finds {found}");
        }
    }
}
