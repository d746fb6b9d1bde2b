using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>
/// <c>hotstuff epoch salvage</c>: drafts an epoch from the highest surviving QC after more than f replicas lost safety records.
/// </summary>
internal sealed class EpochSalvageCommand : FileCommand
{
    private readonly CurrentReplicas _current = new();
    private readonly MoveOption _moves = new();
    private readonly Option<string?> _out = DraftFile.Option();
    private readonly CopyOptions _copies = new();
    private readonly SalvageKeyOptions _keys = new();
    private readonly Option<string[]> _backup = NewOption.RepeatableText(
        "--backup", "Continues from a source of hotstuff restore --lost-chain, whatever the replicas report; can be repeated", "SOURCE");

    private readonly Option<int[]> _ignore = new("--ignore")
    {
        Description = "Ignores the block that this replica reports, because it does not deliver that block; can be repeated",
        HelpName = "I"
    };

    public EpochSalvageCommand()
        : base(
            "salvage",
            "Drafts an epoch that restarts the chain from the highest surviving certified block, "
            + "when too many replicas have lost their last writes to recover on their own.")
    {
        _current.AddTo(this);
        _copies.AddTo(this);
        Add([_out, _backup, _ignore, _moves.Option, _moves.Open, .. _keys.All]);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch salvage --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var genesis = _current.Read(arguments).Genesis;
        var own = OwnKnowledge.RememberedWith(genesis);
        var (proven, carried) = await ReadCopiesAsync(arguments, own, files, cancellationToken);
        var status = await _current.AskAsync(arguments, cancellationToken);
        var current = status.Configuration;
        _moves.CheckHosts(arguments, current.Terms, genesis.Moves, _moves.Read(arguments).Hosts);
        var file = DraftFile.NameOf(arguments, _out, current.Epoch.Next);
        if (SalvageChoice.WhyNot(status) is { } tooFew)
            throw new ProblemException(tooFew);
        var ignored = arguments.GetValue(_ignore) ?? [];
        if (ignored.Length > current.Committee.MaxFaulty || !ignored.All(index => current.Committee.Contains(new ReplicaId(index))))
        {
            throw ProblemException.Usage(
                $"--ignore names {string.Join(", ", ignored)}; allowed: at most {current.Committee.MaxFaulty} of the current replicas");
        }

        var replicas = SalvageChoice.ReportsOf(status).FindAll(replica => !ignored.Contains(replica.Replica.Index));
        var lost = replicas.Count(replica => replica.Floor is not null || replica.IsRemembering);
        if (lost <= current.Committee.MaxFaulty)
        {
            // An idle chain may not have noticed the lost records yet.
            Console.Out.WriteLine(
                $"{(lost == 0 ? "No replica reports" : "Too few replicas report")} lost votes. "
                + "As long as commands are being committed, there is nothing to salvage.");
        }

        var restored = SalvageChoice.Restored(replicas, current.Committee);
        // After a restore, a faulty replica could report a certificate whose blocks are lost.
        var offered = proven is null ? (restored ?? replicas).Select(replica => replica.HighestCertified) : [In(current.Epoch, proven)];
        var from = SalvageChoice.Highest(status, offered) ?? throw new ProblemException("no replica has a certified block of this epoch");
        var holders = proven is not null ? null : SalvageChoice.OnlyHolders(restored ?? replicas, from.Block, current.Committee);
        if (restored is not null && holders is not null)
        {
            throw new ProblemException(
                $"the restored replicas have different blocks, and only {string.Join(", ", holders)} can vouch for the highest: "
                + "name the copies on which the owners agree with --backup");
        }

        var view = SalvageChoice.ViewFor(status, TimeProvider.System.GetUtcNow());
        var isExact = proven is not null || restored is not null;
        foreach (var replica in replicas)
            Console.Out.WriteLine(Describe(replica, view));
        if (holders is not null)
        {
            Console.Out.WriteLine(
                $"warning: the block is reported only by {string.Join(", ", holders)}; if it is withheld, the epoch cannot begin: "
                + $"then draft again with {string.Join(' ', holders.Select(holder => $"--ignore {holder.Index}"))}");
        }

        var decision = SalvageChoice.Decide(view, from, isExact, isExact ? SalvageChoice.ReportsOf(status) : replicas);
        var next = Save(arguments, file, status, decision, carried ?? Remembered(own, status));
        var absent = current.Committee.Validators.Except(SalvageChoice.Followers(decision, status)).ToList();
        var obstacle = new EpochReadiness(status, next.Configuration).WhyNotRestored;
        if (obstacle is null && isExact && absent.Count > 0)
            Console.Out.WriteLine($"{string.Join(", ", absent)} did not report a restore, and cannot help to start this salvage.");

        PrintDraft(file, next, from, isExact, canBegin: obstacle is null);
        return obstacle is null ? ExitCode.Ok : throw new ProblemException($"this draft cannot begin: {obstacle}");
    }

    /// <summary>The changes of keys in the lost epochs that this member remembers.</summary>
    private static CarriedKeys Remembered(OwnKnowledge own, ChainStatus status)
    {
        var current = status.Configuration;
        if (status.Epochs?.UpTo(current.Epoch) is not { } kept)
            return new(current, current, []);
        var reached = own.Extend(kept);
        var carried = new CarriedKeys(current, reached.Latest, [.. DroppedRevocations.OfSalvagesAfter(current.Epoch, reached)]);
        Terminal.Lines(carried.Describe());
        return carried;
    }

    private NextEpoch Save(ParseResult arguments, string file, ChainStatus status, Salvage salvage, CarriedKeys carried)
    {
        var genesis = _current.Read(arguments).Genesis;
        var moves = status.Unlisted(genesis.Moves).Then(_moves.Read(arguments));
        var members = _keys.MembersAfter(arguments, status.Configuration);
        var draft = carried.Draft(salvage, members, _keys.Owners(arguments, genesis), _keys.Revocations(arguments));
        var next = moves.ListIn(draft, status.Configuration);
        members.RequireUnusedKeys([.. status.Epochs?.All ?? [], status.Configuration], next);
        // The first line names the file, which PrintDraft does too.
        Terminal.Lines(members.Save(file, next).Skip(1));
        Terminal.Lines(moves.Replicas.Select(moved => $"{moved} will be {next.Configuration.FindNode(moved)!.Address.Describe()}"));
        return next;
    }

    private static void PrintDraft(string file, NextEpoch next, QuorumCertificate from, bool isExact, bool canBegin)
    {
        Console.Out.WriteLine(
            $"{file}: epoch {next.Configuration.Epoch.Number} continues from block {from.Block.Hash} of view {from.View.Number}"
            + $"{(isExact ? "" : " or above")}, digest {next.Digest}");
        Console.Out.WriteLine(
            (isExact ? "All later blocks" : "Later blocks that too few replicas still have")
            + " are lost, even if clients received results for them."
            + (canBegin ? " Have the epoch approved and submit it." : ""));
    }

    private static string Describe(NodeStatus replica, View view)
    {
        var has = replica.HighestCertified is { } certificate ? $"certified up to view {certificate.View.Number}" : "no certified block";
        var forgot = replica.Floor >= view ? ", was restored on a clock that is ahead, and will not vote for this salvage"
            : replica.Floor is not null ? ", lost its last votes"
            : replica.IsRemembering ? ", is still asking the others for its last votes"
            : "";
        return $"{replica.Replica}: executed height {replica.Executed.Number}, {has}{forgot}";
    }

    private static QuorumCertificate In(Epoch current, QuorumCertificate proven) => proven.Statement.Epoch == current
        ? proven
        : throw new ProblemException($"the copies end in epoch {proven.Statement.Epoch.Number}, but the chain is in {current.Number}");

    /// <summary>The last block of the copies, and what the salvage repeats; both null if no copy is named.</summary>
    private async Task<(QuorumCertificate?, CarriedKeys?)> ReadCopiesAsync(
        ParseResult arguments, OwnKnowledge own, CommandFiles files, CancellationToken cancellation)
    {
        if (!arguments.IsGiven(_backup) && !_copies.IsGiven(arguments))
            return default;
        using var copies = new OpenCopies(_current.Read(arguments), files, cancellation);
        copies.Own = own;
        var plan = await _copies.PlanAsync(arguments, arguments.GetValue(_backup) ?? [], copies, _current.LocalCluster(arguments));
        if (RestoreChecks.WhyNotWith(_current.Read(arguments).Genesis, plan.History) is { } whyNot)
            throw new ProblemException(whyNot);
        var report = new RestoreReport(plan);
        copies.Report([.. report.Findings(), .. await copies.FindNewerObserversAsync(plan), .. report.Consequences()]);
        return (plan.History.Certificate, plan.Carried);
    }
}
