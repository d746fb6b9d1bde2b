using System.CommandLine;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>
/// <c>hotstuff epoch salvage</c>: drafts an epoch from the highest surviving QC after more than f replicas lost safety records.
/// </summary>
internal sealed class EpochSalvageCommand : HostCommand
{
    private readonly CurrentReplicas _current = new();
    private readonly Option<string?> _out = DraftFile.Option();
    private readonly Option<string?> _backup = NewOption.OptionalText(
        "--backup", "After hotstuff restore --lost-chain: continues from this backup, whatever the replicas report", "FILE");

    public EpochSalvageCommand()
        : base(
            "salvage",
            "Drafts an epoch that restarts the chain from the highest surviving certified block, "
            + "when too many replicas have lost their last writes to recover on their own.")
    {
        _current.AddTo(this);
        Add(_out, _backup);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch salvage --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var status = await _current.AskAsync(arguments, cancellationToken);
        var current = status.Configuration;
        var file = DraftFile.NameOf(arguments, _out, current.Epoch.Next);
        var replicas = status.Replicas.OfType<NodeStatus>().Where(replica => replica.Epoch == current.Epoch).ToList();
        var quorum = current.Committee.Quorum;
        if (replicas.Count < quorum)
        {
            throw new ProblemException(
                $"{replicas.Count} of {current.Committee.Size} replicas respond, "
                + $"but {quorum} are needed to find the highest surviving block: start the others");
        }

        if (replicas.All(replica => replica.Floor is null && !replica.IsRemembering))
        {
            // An idle chain may not have noticed the lost records yet.
            Console.Out.WriteLine("No replica reports lost votes. As long as commands are being committed, there is nothing to salvage.");
        }

        var verifier = MessageVerifier.Create(current, status.Epochs?.End);
        // After a restore, a faulty replica could report a certificate whose blocks are lost.
        var offered = arguments.GetValue(_backup) is { } backup
            ? [CertificateIn(backup, _current.Read(arguments).Genesis, current.Epoch)]
            : replicas.Select(replica => replica.HighestCertified);
        var from = offered.OfType<QuorumCertificate>()
            .OrderByDescending(certificate => certificate.Step)
            .FirstOrDefault(certificate => verifier.Verify(new Unverified<QuorumCertificate>(certificate)).Value is not null)
            ?? throw new ProblemException("no replica has a certified block of this epoch");
        var view = Salvage.ViewAt(TimeProvider.System.GetUtcNow());
        var next = NextEpoch.Draft(current, salvage: new Salvage(view, from));
        next.Save(file);

        foreach (var replica in replicas)
        {
            var has = replica.HighestCertified is { } certificate
                ? $"certified up to view {certificate.View.Number}"
                : "no certified block";
            var forgot = replica.Floor >= view ? ", was restored on a clock that is ahead of this one: draft again later"
                : replica.Floor is not null ? ", lost its last votes"
                : replica.IsRemembering ? ", is still asking the others for its last votes"
                : "";
            Console.Out.WriteLine($"{replica.Replica}: executed height {replica.Executed.Number}, {has}{forgot}");
        }

        Console.Out.WriteLine(
            $"{file}: epoch {next.Configuration.Epoch.Number} continues from block {from.Block} of view {from.View.Number} or above, "
            + $"digest {next.Digest}");
        Console.Out.WriteLine(
            "Later blocks that too few replicas still have are lost, even if clients received results for them. "
            + "Have the epoch approved and submit it.");
        return ExitCode.Ok;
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
