using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The rules that keep the protocol live.</summary>
[Trait("Run", "long")]
public sealed class LivenessMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Safety = "src/HotStuff.Consensus/Safety/SafetyRules.cs";
    private const string ViewChange = "src/HotStuff.Consensus/Pacemaking/ViewChange.cs";
    private const string Algorithm = "src/HotStuff.Consensus/Algorithm.cs";
    private const string ViewTimer = "src/HotStuff.Consensus/Pacemaking/ViewTimer.cs";
    private const string Pacemaker = "src/HotStuff.Consensus/Pacemaking/Pacemaker.cs";
    private const string Timeout = "src/HotStuff.Consensus/Pacemaking/ViewTimeout.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "complaints carry no last vote",
            Safety,
            "            Record.LastVote);",
            "            null);",
            ["one dead of four"],
            ["EventualCommit", "RecordBeforeVote"]),
        new(
            "last votes in complaints are not collected",
            ViewChange,
            "if (complaint.LastVote is { } vote && setup.Rules",
            "if (complaint.LastVote is { } vote && vote.Statement.View == View.Genesis && setup.Rules",
            ["one dead of four"],
            ["EventualCommit"]) { IsWithoutRelay = true },
        new(
            "only the last uncertified vote is resent",
            ViewChange,
            "safety.UncertifiedVotes.SkipLast(1)",
            "Enumerable.Empty<Vote>()",
            ["tail forked"],
            ["EventualCommit"]) { IsWithoutRelay = true },
        new(
            "only the last vote is remembered",
            Safety,
            "UncertifiedVotes.TakeLast(committee.MaxFaulty)",
            "UncertifiedVotes.TakeLast(0)",
            ["tail forked"],
            ["EventualCommit"]) { IsWithoutRelay = true },
        new(
            "a replica that did not complain does not resend its votes",
            ViewChange,
            "if (!complained || left.Next != view)",
            "if (false)",
            ["tail forked in haste"],
            ["EventualCommit"]) { IsWithoutRelay = true },
        new(
            "complaints are not sent again",
            ViewChange,
            "outbox.StartTimer(TimerKind.Complaint, pacemaker.Complaints.Next(collectors.Count));",
            "",
            ["worlds chained"],
            ["EventualCommit", "ViewSync", "SameState"]) { FirstSeed = 5 },
        new(
            "complaints go only to the next leader",
            Pacemaker,
            "Math.Min(Math.Max(_collectors + 1, _firstCollectors), committee.Size)",
            "1",
            ["two dead of seven"],
            ["EventualCommit", "ViewSync", "SameState"]),
        new(
            "nobody joins a complaint",
            ViewChange,
            "else if (_complaints.CountOf(statement) >= setup.Committee.OneHonest && !pacemaker.Complaining)",
            "else if (false)",
            ["troubled minority"],
            ["Rest"]),
        new(
            "a lagging replica's complaint gets no response",
            Algorithm,
            "if (complaint.Statement.View < pacemaker.View || complaint.HighQc.Step < safety.HighQc.Step)",
            "if (false)",
            ["worlds chained"],
            ["EventualCommit", "ViewSync", "SameState"]) { IsWithoutRelay = true, FirstSeed = 54 },
        new(
            "basic: certificates within a view are not broadcast",
            "src/HotStuff.Consensus/Voting/VoteExchange.cs",
            "if (!setup.Rules.EndsView(certificate) || leadership.LeaderAfter(certificate) != setup.Self)",
            "if (setup.Rules.EndsView(certificate) && leadership.LeaderAfter(certificate) != setup.Self)",
            ["worlds basic"],
            ["EventualCommit", "ViewSync", "SameState", "BoundedState"]),
        new(
            "missing blocks are not fetched",
            "src/HotStuff.Consensus/Tree/MissingBlocks.cs",
            "outbox.Add(new Effect.FetchBlocks(head, tree.Root.Height) { Stored = _storedHeights });",
            "",
            ["worlds chained"],
            ["EventualCommit", "ViewSync", "SameState"]),
        new(
            "timeouts do not grow",
            Timeout,
            "Duration < Cap ? this with { Steps = Steps + 1 } : this",
            "this",
            ["slow network"],
            ["EventualCommit"]),
        new(
            "timeouts do not shrink",
            Timeout,
            "Math.Max(0, Steps - blocks)",
            "Steps",
            ["after a slow time"],
            ["EventualCommit"]),
        new(
            "the pacemaker is not told about commits",
            "src/HotStuff.Consensus/Tree/Committer.cs",
            "pacemaker.Committed(committed.Length);",
            "",
            ["after a slow time"],
            ["EventualCommit"]),
        new(
            "timeouts are doubled beyond their cap",
            Timeout,
            "Duration < Cap ? this with { Steps = Steps + 1 } : this",
            "this with { Steps = Steps + 1 }",
            ["after a slow time"],
            ["EventualCommit"]),
        new(
            "the view timer does not run for pending commands",
            ViewTimer,
            "pool.HasWork || ",
            "",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "the view timer does not run for uncommitted blocks",
            ViewTimer,
            "tree.AwaitsCommit(safety.HighQc.Block, pacemaker.View) ||",
            "",
            ["lost certificate"],
            ["EventualCommit"]),
        new(
            "the view timer always runs",
            ViewTimer,
            "var busy =",
            "var busy = true ||",
            ["troubled minority"],
            ["Rest"]),
        new(
            "every event restarts the view timer",
            ViewTimer,
            "if (starts > 0 && (_running.IsShort == isShort || starts == MaxStarts)) return;",
            "",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "complaints about other views are collected",
            ViewChange,
            "if (statement.View != pacemaker.View) return;",
            "",
            ["slow network"],
            ["EventualCommit"]),
        new(
            "the timeout certificate in a NextView is ignored",
            Algorithm,
            "Observe(next.TimeoutCertificate);",
            "",
            ["troubled minority"],
            ["Rest"]),
        new(
            "the quorum certificate in a NextView is ignored",
            Algorithm,
            "Observe(next.HighQc);",
            "",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "timeout certificates are not sent",
            ViewChange,
            "tc.View.Next > setup.Rules.ViewOpenedBy(safety.HighQc)) ? tc : null",
            "tc.View.Next < setup.Rules.ViewOpenedBy(safety.HighQc)) ? tc : null",
            ["troubled minority"],
            ["Rest", "EventualCommit"]),
        new(
            "complaints carry no entry certificate",
            Safety,
            "HighTc?.View.Next == view && rules.ViewOpenedBy(HighQc) != view ? HighTc : null,",
            "null,",
            ["slow network"],
            ["EventualCommit"]),
        new(
            "proposals carry no entry certificate",
            "src/HotStuff.Consensus/Safety/SafetyRules.Proposals.cs",
            "rules.ViewOpenedBy(block.Justify) == block.View ? null : HighTc, signature",
            "null, signature",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "any number of leaders is excluded",
            "src/HotStuff.Consensus/Pacemaking/Reputation.cs",
            ".Take(committee.MaxFaulty).OrderBy",
            ".OrderBy",
            ["worlds chained"],
            ["NeverThrows", "EventualCommit"]),
        new(
            "committed commands stay in the mempool",
            "src/HotStuff.Consensus/Commands/CommandPool.cs",
            "mempool.Remove(block);",
            "_ = block;",
            ["worlds chained"],
            ["EventualCommit", "SameState", "BoundedState"]) { FirstSeed = 11 },
        new(
            "the last timeout certificate replaces a higher one",
            Safety,
            "if (HighTc is null || certificate.View > HighTc.View)",
            "if (true)",
            ["worlds chained"],
            ["EventualCommit", "ViewSync", "SameState"]) { FirstSeed = 12 },
        new(
            "pending commands are not forwarded",
            "src/HotStuff.Consensus/Commands/Forwarding.cs",
            "if (!overdue.IsEmpty)",
            "if (false)",
            ["one gateway"],
            ["EventualCommit"]),
        new(
            "a replica that reconnects gets no certificates",
            "src/HotStuff.Consensus/Safety/RecoverySteps.cs",
            "viewChange.SendCertificates(peer);",
            ";",
            ["laggard"],
            ["EventualCommit"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
