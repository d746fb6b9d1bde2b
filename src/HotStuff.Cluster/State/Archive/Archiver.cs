using System.Collections.Concurrent;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Copies a replica's committed blocks to its archive, with the certificates that prove them. Only <see cref="CommitCause"/> and
/// <see cref="Certified"/> are thread-safe.
/// </summary>
internal sealed class Archiver(string directory, Genesis genesis, IReplicaStore store, KnownEpochs epochs, Action<string> warn)
    : IDisposable
{
    public const long DefaultFileBytes = 64 * 1024 * 1024;

    private const long StepBytes = 4 * 1024 * 1024;

    private readonly ConcurrentQueue<CheckpointCertificate> _certified = new();
    private ArchiveAppender? _files;
    private Height _checkpointed;
    private Height _proven;
    private Digest _comparedIn;

    /// <summary>A file is finished once it has this size.</summary>
    public long FileBytes { get; init; } = DefaultFileBytes;

    public ArchiveDisk Disk { get; init; } = new();

    /// <summary>The archive durably holds all blocks of the store below this height.</summary>
    public Height PrunableBelow { get; private set; }

    /// <summary>The last block that the archive has on disk.</summary>
    public Height Archived { get; private set; }

    /// <summary>The QC that caused the latest commit. The store does not have it while the chain is idle.</summary>
    public QuorumCertificate? CommitCause
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    private ArchiveAppender Files =>
        _files ??= new ArchiveAppender(ArchiveFile.BranchesOf(directory)[^1], genesis, store.OldestHeight, Disk);

    /// <summary>Keeps a certificate until its block is archived. The store may prune it before then.</summary>
    public void Certified(CheckpointCertificate certificate) => _certified.Enqueue(certificate);

    /// <summary>Copies some blocks, and returns whether there are more.</summary>
    /// <exception cref="StoreException">The archive is damaged, or is of another chain.</exception>
    /// <exception cref="IOException">The archive cannot be written.</exception>
    public bool Step()
    {
        var committed = store.CommittedHeight;
        if (Files.Last is { } last && IsAbandoned(last, committed))
            BeginBranch();
        var bytes = 0L;
        while (bytes < StepBytes && !(Files.Last?.Height >= committed) && AppendNext() is { } block)
            bytes += block.Size;
        if (Files.OpenBytes > 0)
            AppendCertificates(Files.Last!);
        Files.Flush();
        Archived = Files.Last?.Height ?? Height.Genesis;
        // An archive that is ahead of the store may be of another history, which shows only at its last block.
        PrunableBelow = Archived <= committed ? Archived : Height.Genesis;
        return bytes >= StepBytes;
    }

    public void Dispose() => Close();

    /// <summary>The next step opens the files again, and repairs them as after a crash.</summary>
    public void Close()
    {
        try
        {
            _files?.Dispose();
        }
        catch (IOException)
        {
            // A step has failed on a full disk. The buffered records are written again later.
        }

        (_files, _checkpointed, _proven, _comparedIn) = (null, default, default, default);
    }

    /// <summary>Whether a salvage or a restore has dropped archived blocks. Both begin an epoch, which shows that early.</summary>
    private bool IsAbandoned(Block last, Height committed)
    {
        if (store.FindCommitted(committed < last.Height ? committed : last.Height) is { } stored)
            return stored.Height == last.Height ? stored.Id != last.Id : stored.Epoch > last.Epoch || IsOfLostEpoch(last, stored);
        // The replica has skipped that height with a snapshot.
        return last.Epoch > store.FindCommitted(committed)?.Epoch
            || epochs.Chain.History.Excludes(last.Epoch, last.Height, last.Id) || HasForeignCertificate(last);
    }

    /// <summary>A restore can also give up later epochs than its own. The archive is read for that once in each history.</summary>
    private bool IsOfLostEpoch(Block last, Block stored)
    {
        var history = epochs.LimitsIn(stored.Epoch).HistoryId;
        if (history == _comparedIn)
            return false;
        _comparedIn = history;
        var decoder = new ArchiveProofs(genesis);
        var file = ArchiveFile.In(ArchiveFile.BranchesOf(directory)[^1]).FindLast(one => one.First <= stored.Height);
        return HasForeignCertificate(last) || (file?.IntactContents(RecordKind.Block) ?? [])
            .Any(content => decoder.DecodeBlock(content) is { } archived && archived.Height == stored.Height && archived.Id != stored.Id);
    }

    private bool HasForeignCertificate(Block block) => epochs.Chain.Find(block.Epoch) is not null
        && (block.IsOpening
            ? epochs.Chain.UpTo(block.Epoch).End!.Statement.Opening != block.Id
            : block.CertifiesParent && !epochs.Chain.History.IsSigned(block.Justify));

    private void BeginBranch()
    {
        var branch = ArchiveFile.NextBranch(directory);
        warn($"the chain has abandoned archived blocks up to height {Files.Last!.Height.Number}, so the archive continues in {branch}");
        Files.Finish();
        _files = new ArchiveAppender(branch, genesis, store.OldestHeight, Disk);
        _checkpointed = _proven = default;
    }

    private Block? AppendNext()
    {
        var (next, oldest) = ((Files.Last?.Height ?? Height.Genesis).Next, store.OldestHeight);
        if (store.FindCommitted(next < oldest ? oldest : next) is not { } block)
            return null;
        if (block.Height != next && (Files.Last is not null || ArchiveFile.BranchesOf(directory).Count == 1))
            warn($"the archive lacks the blocks {next.Number} to {oldest.Number - 1}, because this replica does not have them");
        else if (block.Height != next && BranchesLackParentOf(block))
            warn($"the archive lacks the blocks from the salvage to {oldest.Number - 1}, because this replica does not have them");
        if (block.Height != next || Files.OpenBytes >= FileBytes)
            Files.Finish();
        // Epochs can also end in a gap. Without the handover of a restore there, the archive would seem to follow the lost history.
        Files.Append(block, store.Handovers.Take((int)block.Epoch.Number).Skip((int)(Files.Last?.Epoch.Number ?? 0)));
        return block;
    }

    /// <summary>Heights do not show a gap before a new branch, because abandoned blocks fill it. Cold storage counts as intact.</summary>
    private bool BranchesLackParentOf(Block first)
    {
        var files = ArchiveFile.BranchesOf(directory).Select(branch => ArchiveFile.In(branch).FindLast(file => file.First < first.Height))
            .OfType<ArchiveFile>().ToList();
        var decoder = new ArchiveProofs(genesis);
        return files.Count > 0
            && !files.SelectMany(file => file.IntactContents(RecordKind.Block)).Any(one => decoder.DecodeBlock(one)?.Id == first.Parent);
    }

    private void AppendCertificates(Block last)
    {
        // The store has those from before a restart, and those of fetched snapshots.
        var certificates = store.Snapshots.All.Select(snapshot => snapshot.Certificate).OfType<CheckpointCertificate>().ToList();
        while (_certified.TryPeek(out var next) && next.Height <= last.Height && _certified.TryDequeue(out _))
            certificates.Add(next);
        foreach (var certificate in certificates.OrderBy(certificate => certificate.Height))
        {
            if (certificate.Height <= _checkpointed || certificate.Height > last.Height)
                continue;
            Files.Append(RecordKind.Checkpoint, ArchiveProofs.Encode(certificate));
            _checkpointed = certificate.Height;
        }

        if (_proven < last.Height && CommitCause is { } cause && TryAppendCommitProof(last, cause))
            _proven = last.Height;
    }

    /// <summary>
    /// Later blocks prove that a block is committed. On an idle chain these are empty and uncommitted, so the archive would lack them.
    /// </summary>
    private bool TryAppendCommitProof(Block last, QuorumCertificate certificate)
    {
        List<Block> above = [];
        for (var id = certificate.Block; id != last.Id; id = above[0].Parent)
        {
            if (above.Count == ArchiveProofs.CommitDepth || store.Find(id) is not { IsEmpty: true } block)
                return false;
            above.Insert(0, block);
        }

        if (ArchiveProofs.CommittedBy(certificate, [last, .. above], epochs.Chain) is not { } committed || committed.Height < last.Height)
            return false;
        above.ForEach(block => Files.Append(RecordKind.UncommittedBlock, block.Encoded.Span));
        Files.Append(RecordKind.Certificate, CertificateCodec.Encode(certificate));
        return true;
    }
}
