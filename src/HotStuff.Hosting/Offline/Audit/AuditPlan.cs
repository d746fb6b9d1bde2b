using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// An audit of archives (docs/operate/backup.md). It fails with a <see cref="StoreException"/> that names the first bad block.
/// </summary>
internal sealed record AuditPlan(string GenesisFile, IReadOnlyList<string> Archives) : OfflinePlan(GenesisFile)
{
    /// <summary>The backup after whose last committed block the audit begins; null to begin at genesis.</summary>
    public string? BackupFile { get; init; }

    /// <summary>The height that the archives must prove. Nothing else shows that the newest files are missing.</summary>
    public long MinHeight { get; init; }

    public string? ExportFile { get; init; }

    /// <summary>Whether the export goes without the results of ordered reads.</summary>
    public bool SkipsReads { get; init; }

    /// <summary>Verifies the certificates, but executes nothing.</summary>
    public string Verify()
    {
        var genesis = Genesis.Load(GenesisFile);
        if (BackupFile is null)
            return Audit(genesis, new KnownEpochs(genesis, []), start: null, execution: null);
        using var stream = File.OpenRead(BackupFile);
        var backup = new Backup(stream, BackupFile, WithoutEpochs(genesis), Progress);
        return Audit(genesis, new KnownEpochs(genesis, backup.Epochs.Since(Epoch.Genesis)), backup.Committed, execution: null);
    }

    public override string Run(IStateMachine machine) => Execute(machine, until: null, prepare: _ => { }).Report;

    /// <summary>Runs the audit, and also returns the last block that it has executed, and the first that it has not, if any.</summary>
    /// <param name="machine">A new state machine.</param>
    /// <param name="until">The later blocks are only verified, which shows that the history is the true one.</param>
    /// <param name="prepare">Called before the first block, which may be one of the backup.</param>
    public (string Report, Block? Last, Block? Next) Execute(IStateMachine machine, BlockBound? until, Action<ReplicatedState> prepare)
    {
        var options = Replay with { Until = until, Loaded = prepare };
        var genesis = Genesis.Load(GenesisFile);
        using var file = ExportFile is null ? null : new NewFile(ExportFile);
        using var offline = BackupFile is null
            ? OfflineState.OfGenesis(genesis, machine, options)
            : OfflineState.OfBackup(WithoutEpochs(genesis), BackupFile, machine, options, onlyCommitted: true);
        foreach (var folder in Archives.Select(archive => new ChecksumFolder(archive)))
            offline.Checksums.Add(folder.Name, folder);
        var state = offline.State;
        using var export = file is null ? null : new CommandExport(file.Stream, state, machine);
        state.Observer = export;
        if (BackupFile is null)
            prepare(state);
        state.Guard.SkipsReadsOf = _ => export is null || SkipsReads;
        var report = Audit(genesis, offline.Epochs, state.Last, new AuditExecution(offline, machine));
        file?.Complete();
        return (report, state.Last, offline.StoppedAt);
    }

    // The backup may be older than the trusted epochs, because the archive connects it to them.
    private static Genesis WithoutEpochs(Genesis genesis) => genesis.Trusting([]);

    private static void ConfirmWithMemory(Genesis genesis, EpochChain archived, Block last)
    {
        if (EpochMemory.Of(genesis) is not { } memory)
            return;
        var why = archived.Merge(memory.Recall().Since(Epoch.Genesis), out var conflict) is not { } merged ? conflict
            : merged == archived ? null
            : merged.History.WhyNotHead(last.Epoch, last.Height, last.Id);
        if (why is not null)
            throw new StoreException(memory.NotConfirmed("this history", why));
    }

    /// <summary>Most blocks are read from only one archive, so the epochs of all are compared first.</summary>
    private void LearnEpochs(EpochChain trusted, ArchiveReader reader, ArchiveVerifier verifier, KnownEpochs epochs)
    {
        foreach (var handover in trusted.Since(Epoch.Genesis))
            verifier.Learn(handover);
        if (Archives.Count == 1)
            return;
        foreach (var handover in reader.Handovers(Progress).Where(one => !RestoreChoice.IsOverruled(trusted, one)))
            verifier.Learn(handover);
        reader.MayDiverge = epochs.Chain.All.Any(epoch => epoch.Salvage is not null);
    }

    private string Audit(Genesis genesis, KnownEpochs epochs, Block? start, AuditExecution? execution)
    {
        start ??= Block.Genesis(genesis.ChainId);
        var tally = new Tally(execution);
        var verifier = new ArchiveVerifier(new ArchiveProofs(genesis, epochs), start, tally);
        var reader = new ArchiveReader(Archives, genesis, start.Height.Next);
        LearnEpochs(EpochChain.TrustedBy(genesis), reader, verifier, epochs);
        foreach (var record in reader.ReadAll())
        {
            verifier.Take(record);
            Progress.Count("audited", "blocks", verifier.Proven.Height.Number - start.Height.Number);
        }

        var unproven = verifier.Finish();
        var last = verifier.Proven;
        if (last.Height.Number < MinHeight)
            throw new StoreException($"block {last.Height.Next.Number} is missing or not proven, but the audit must reach {MinHeight}");
        if (last == start)
            throw new StoreException($"the archive proves no block after height {start.Height.Number}");
        ConfirmWithMemory(genesis, epochs.Chain, last);

        var report = new StringBuilder();
        var invariant = CultureInfo.InvariantCulture;
        report.AppendLine(invariant, $"blocks {start.Height.Next.Number} to {last.Height.Number} are committed: {tally.Commands} commands");
        report.AppendLine(invariant, $"epochs: {start.Epoch.Number} to {last.Epoch.Number}");
        tally.Salvages(epochs.Chain).ForEach(line => report.AppendLine(line));
        if (last.Time is { } time)
            report.AppendLine(invariant, $"time of the last block: {time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
        if (unproven > 0)
            report.AppendLine(invariant, $"not audited: {unproven} later blocks, whose commit proof is not in the archive yet");
        if (execution is { Confirmed: > 0 })
            report.AppendLine(invariant, $"the results of {execution.Confirmed} blocks equal their stored checksums");
        report.AppendLine(execution switch
        {
            null => "the commands were not executed: name the service's program to compare its state with the checkpoints",
            { Checkpoints: 0 } => "the commands were executed, but there is no certified checkpoint to compare the state with",
            _ => $"the state equals all {execution.Checkpoints} certified checkpoints, up to height {execution.Compared.Number}",
        });
        return report.ToString();
    }

    private sealed class Tally(IArchiveConsumer? next) : IArchiveConsumer
    {
        private readonly List<(Epoch Epoch, Height Height)> _openings = [];

        /// <summary>Includes retries, which are not executed again.</summary>
        public long Commands { get; private set; }

        public void Committed(Block block)
        {
            Commands += EpochChange.In(block) is null ? block.CommandCount : 0;
            if (block.IsOpening)
                _openings.Add((block.Epoch, block.Height));
            next?.Committed(block);
        }

        public void Certified(CheckpointStatement checkpoint) => next?.Certified(checkpoint);

        public List<string> Salvages(EpochChain epochs) =>
        [
            .. _openings.Where(opening => epochs.Find(opening.Epoch)!.Salvage is not null).Select(opening =>
                $"warning: epoch {opening.Epoch.Number} began at height {opening.Height.Number} with a salvage or restore, "
                + "which may have dropped acknowledged commands"),
        ];
    }
}
