using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>
/// <c>hotstuff epoch salvage</c>: drafts an epoch from the highest surviving QC after more than f replicas lost safety records.
/// </summary>
internal sealed class EpochSalvageCommand : HostCommand
{
    private readonly CurrentReplicas _current = new();
    private readonly MoveOption _moves = new();
    private readonly Option<string?> _out = DraftFile.Option();
    private readonly Option<string?> _backup = NewOption.OptionalText(
        "--backup", "After hotstuff restore --lost-chain: continues from this backup, whatever the replicas report", "FILE");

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
        Add(_out, _backup, _ignore, _moves.Option);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch salvage --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var status = await _current.AskAsync(arguments, cancellationToken);
        var current = status.Configuration;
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
        var offered = arguments.GetValue(_backup) is { } backup
            ? [CertificateIn(backup, _current.Read(arguments).Genesis, current.Epoch)]
            : (restored ?? replicas).Select(replica => replica.HighestCertified);
        var from = SalvageChoice.Highest(status, offered) ?? throw new ProblemException("no replica has a certified block of this epoch");
        var holders = arguments.IsGiven(_backup) ? null : SalvageChoice.OnlyHolders(restored ?? replicas, from.Block, current.Committee);
        if (restored is not null && holders is not null)
        {
            throw new ProblemException(
                $"the restored replicas have different blocks, and only {string.Join(", ", holders)} can vouch for the highest: "
                + "name the backup on which the owners agree with --backup");
        }

        var view = SalvageChoice.ViewFor(status, TimeProvider.System.GetUtcNow());
        var isExact = arguments.IsGiven(_backup) || restored is not null;
        var moves = status.Unlisted(_current.Read(arguments).Genesis.Moves).Then(_moves.Read(arguments));
        var next = moves.ListIn(NextEpoch.Draft(current, salvage: SalvageChoice.Decide(view, from, isExact)), current);
        next.Save(file);

        foreach (var replica in replicas)
            Console.Out.WriteLine(Describe(replica, view));
        if (holders is not null)
        {
            Console.Out.WriteLine(
                $"warning: the block is reported only by {string.Join(", ", holders)}; if it is withheld, the epoch cannot begin: "
                + $"then draft again with {string.Join(' ', holders.Select(holder => $"--ignore {holder.Index}"))}");
        }

        Terminal.Lines(moves.Replicas.Select(moved => $"{moved} will be {next.Configuration.FindNode(moved)!.Address.Describe()}"));
        PrintDraft(file, next, from, isExact);
        return ExitCode.Ok;
    }

    private static void PrintDraft(string file, NextEpoch next, QuorumCertificate from, bool isExact)
    {
        Console.Out.WriteLine(
            $"{file}: epoch {next.Configuration.Epoch.Number} continues from block {from.Block.Hash} of view {from.View.Number}"
            + $"{(isExact ? "" : " or above")}, digest {next.Digest}");
        Console.Out.WriteLine(
            (isExact ? "All later blocks" : "Later blocks that too few replicas still have")
            + " are lost, even if clients received results for them. Have the epoch approved and submit it.");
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

    private static QuorumCertificate CertificateIn(string file, Genesis genesis, Epoch current)
    {
        using var stream = File.OpenRead(file);
        var backup = new Backup(stream, file, genesis);
        return backup.Epochs.Latest.Epoch == current
            ? backup.Certificate
            : throw new ProblemException($"{file} is of epoch {backup.Epochs.Latest.Epoch.Number}, but the chain is in {current.Number}");
    }
}
