using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Receives the verified history, in order. A checkpoint comes some time after its block.</summary>
internal interface IArchiveConsumer
{
    void Committed(Block block);

    void Certified(CheckpointStatement checkpoint);
}

/// <summary>Verifies the records of an archive, and passes on each block once it is proven to be committed.</summary>
/// <remarks>
/// A valid QC covers all earlier blocks through their hashes, so one signature is verified per window of blocks. The others are verified
/// only to find the first altered block.
/// </remarks>
internal sealed class ArchiveVerifier(ArchiveProofs proofs, Block start, IArchiveConsumer consumer)
{
    private const int WindowBlocks = 256;
    private const long WindowBytes = 4 * 1024 * 1024;

    // A replica stops voting long before it has this many uncommitted blocks.
    private const long MaxUnprovenBytes = 1024 * 1024 * 1024;

    private readonly List<(Block Block, string File)> _unproven = [];
    private readonly List<Block> _uncommitted = [];
    private (int Blocks, long Bytes) _window;

    /// <summary>The last block that is proven to be committed.</summary>
    public Block Proven { get; private set; } = start;

    private Block Last => _unproven is [.., var (last, _)] ? last : Proven;

    /// <exception cref="StoreException">The record is invalid.</exception>
    public void Take(ArchivedRecord record)
    {
        var isValid = record.Kind switch
        {
            RecordKind.Block => TakeBlock(record.Block!, record.File),
            RecordKind.Handover => TakeHandover(record.Content),
            RecordKind.Checkpoint => TakeCheckpoint(record.Content),
            RecordKind.UncommittedBlock => TakeUncommitted(record.Content),
            RecordKind.Certificate => TakeCommitProof(record.Content),
            _ => false,
        };
        if (isValid)
            return;
        if (record.Block is { } other && proofs.History.Excludes(other.Epoch, other.Height, other.Id))
        {
            throw FirstAltered() ?? new StoreException(
                $"block {other.Height.Number} in {record.File} is altered, or was abandoned: the chain has another block at that height, "
                + "so also name an archive that has it");
        }

        throw FirstAltered() ?? new StoreException(record.Block is { } block
            ? $"block {block.Height.Number} in {record.File} is altered, or is not of the history that the earlier blocks have"
            : $"the record of kind {record.Kind} after block {Last.Height.Number} in {record.File} is altered");
    }

    /// <summary>Takes the end of an epoch, also ahead of its blocks. False if it is invalid.</summary>
    /// <exception cref="StoreException">It is a second end of its epoch.</exception>
    public bool Learn(Handover handover) => proofs.Epochs.Chain.ConflictWith(handover) is { } conflict
        ? throw new StoreException($"{conflict}; {Genesis.AskForRecentFile}")
        : proofs.Epochs.Follow(handover) || proofs.History.EndOf(handover.End.Epoch) == handover.End.Statement;

    /// <summary>Returns the number of blocks at the end that lack a commit proof.</summary>
    public int Finish()
    {
        ProveWindow();
        if (FirstAltered() is { } problem)
            throw problem;
        return proofs.History.WhyNotHead(Proven.Epoch, Proven.Height, Proven.Id) is { } doubt
            ? throw new StoreException($"the archive does not reach the end of its last epoch, and {doubt}: name a newer archive last")
            : _unproven.Count;
    }

    private static StoreException NotCertified(Block block, string file) =>
        new($"block {block.Height.Number} in {file} has no valid certificate: it or the next block is altered");

    private bool TakeBlock(Block block, string file)
    {
        var parent = Last;
        _uncommitted.Clear();
        _unproven.Add((block, file));
        var end = proofs.History.EndOf(parent.Epoch);
        if (block.Parent != parent.Id)
            return false;
        if (block.Height > end?.Height)
            return block.Id == end.Value.Opening && Prove(block.Height, block.Id);
        if (block.Epoch != parent.Epoch || proofs.History.Excludes(block.Epoch, block.Height, block.Id))
            return false;
        _window = (_window.Blocks + 1, _window.Bytes + block.Size);
        if (_window.Blocks >= WindowBlocks || _window.Bytes >= WindowBytes)
            ProveWindow();
        return true;
    }

    // A restart or another archive may repeat a handover.
    private bool TakeHandover(ReadOnlyMemory<byte> encoded) => HandoverCodec.TryDecode(encoded) is { } handover && Learn(handover);

    private bool TakeCheckpoint(ReadOnlyMemory<byte> encoded)
    {
        if (proofs.VerifyCheckpoint(encoded) is not { Statement: var checkpoint }
            || (checkpoint.Height > Proven.Height && !Prove(checkpoint.Height, checkpoint.Block)))
        {
            return false;
        }

        consumer.Certified(checkpoint);
        return true;
    }

    private bool TakeUncommitted(ReadOnlyMemory<byte> encoded)
    {
        if (proofs.DecodeBlock(encoded) is not { } block)
            return false;
        // A crash may have cut the previous proof short.
        if (block.Parent == Last.Id)
            _uncommitted.Clear();
        var parent = _uncommitted.LastOrDefault(Last);
        _uncommitted.Add(block);
        return block.Parent == parent.Id && _uncommitted.Count <= ArchiveProofs.CommitDepth;
    }

    private bool TakeCommitProof(ReadOnlyMemory<byte> encoded)
    {
        List<Block> branch = [Last, .. _uncommitted];
        _uncommitted.Clear();
        return proofs.VerifyCertificate(encoded) is { } certificate
            && ArchiveProofs.CommittedBy(certificate, branch, proofs.Epochs.Chain) is not null
            && (_unproven.Count == 0 || Prove(Last.Height, Last.Id));
    }

    private void ProveWindow()
    {
        _window = default;
        for (var count = _unproven.Count - 1; count > 0; count--)
        {
            var certificate = _unproven[count].Block.Justify;
            var branch = _unproven.Take(count).Select(entry => entry.Block);
            if (ArchiveProofs.CommittedBy(certificate, branch, proofs.Epochs.Chain) is not { } block)
                continue;
            if (!proofs.History.IsSigned(certificate))
                throw FirstAltered() ?? NotCertified(_unproven[count - 1].Block, _unproven[count - 1].File);
            Prove(block.Height, block.Id);
            return;
        }

        if (_unproven.Count > 64 * WindowBlocks || _unproven.Sum(entry => (long)entry.Block.Size) > MaxUnprovenBytes)
            throw FirstAltered() ?? new StoreException($"nothing proves that block {Proven.Height.Next.Number} is committed");
    }

    /// <summary>Passes on the blocks up to one that is committed. False if the archive has no such block.</summary>
    private bool Prove(Height height, BlockId id)
    {
        var count = _unproven.FindIndex(entry => entry.Block.Height == height && entry.Block.Id == id) + 1;
        foreach (var (block, _) in _unproven[..count])
            consumer.Committed(Proven = block);
        _unproven.RemoveRange(0, count);
        return count > 0;
    }

    /// <summary>Finds the first block that the QC in its child does not certify.</summary>
    private StoreException? FirstAltered()
    {
        foreach (var ((block, file), (child, _)) in _unproven.Zip(_unproven.Skip(1)))
        {
            var hasCertificate = !child.IsOpening && child.Justify.Statement.Phase != Phase.Status;
            if (hasCertificate && !proofs.History.IsSigned(child.Justify))
                return NotCertified(block, file);
            if (child.Parent != block.Id)
                return new($"block {block.Height.Number} in {file} is altered, or was abandoned: the next block has another parent");
        }

        return null;
    }
}
