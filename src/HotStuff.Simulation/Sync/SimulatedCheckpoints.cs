using System.Buffers;
using HotStuff.Storage;

namespace HotStuff.Simulation;

/// <summary>
/// The checkpoints of a cluster that prunes. One is certified when a quorum has committed its block; the shares are not sent as messages.
/// </summary>
internal sealed class SimulatedCheckpoints(SimulatedCluster cluster)
{
    private readonly List<Block> _chain = [];
    private readonly List<SimulatedCheckpoint> _all = [];

    /// <summary>
    /// The limits of catch-up: chunks of 1 KiB, and a snapshot that is large compared with the blocks between two checkpoints.
    /// </summary>
    public static ProtocolLimits Limits { get; } = new() { MaxBlockBytes = 1024, SnapshotBytes = 256 };

    /// <summary>The certified checkpoints, lowest first.</summary>
    public IReadOnlyList<SimulatedCheckpoint> Certified()
    {
        while (cluster.KeptBlocks is { } interval && TryCertify(_chain.Count + interval) is { } next)
            _all.Add(next);
        return _all;
    }

    public SimulatedCheckpoint At(Height height) => _all.First(checkpoint => checkpoint.Block.Height == height);

    public IEnumerable<Block> ChainUpTo(Block root) => _chain.Take((int)root.Height.Number);

    private SimulatedCheckpoint? TryCertify(int height)
    {
        foreach (var executed in cluster.Replicas.Where(one => one.Committed.Count >= height).GroupBy(one => one.Committed[height - 1].Id))
        {
            var blocks = executed.First().Committed;
            var epoch = cluster.Epochs.At(blocks[height - 1].Epoch);
            List<ReplicaId> signers = [.. executed.Select(one => one.Id).Distinct().Where(epoch.Committee.Contains)];
            if (signers.Count < epoch.Committee.Quorum)
                continue;
            _chain.AddRange(blocks.Take(height).Skip(_chain.Count));
            return new SimulatedCheckpoint(blocks[height - 1], epoch, signers);
        }

        return null;
    }
}

/// <summary>A checkpoint with a real manifest and certificate. Its snapshot is random bytes, made on first use.</summary>
internal sealed class SimulatedCheckpoint(Block block, SimulatedEpoch epoch, IReadOnlyList<ReplicaId> signers)
{
    /// <summary>Enough for a manifest of two pieces.</summary>
    public const int Chunks = 40;

    private byte[]? _contents;
    private StoredSnapshot? _snapshot;

    public Block Block => block;

    public StoredSnapshot Snapshot => _snapshot ??= Certify();

    private byte[] Contents => _contents ??= Draw();

    /// <summary>False until the certificate has been handed out, since no replica can know the digest earlier.</summary>
    public bool Is(Digest snapshot) => _snapshot?.Manifest.Digest == snapshot;

    public ReadOnlyMemory<byte> Chunk(int index) =>
        (uint)index < Chunks ? Contents.AsMemory((int)Snapshot.Manifest.StartOf(index), Snapshot.Manifest.LengthOf(index)) : default;

    private byte[] Draw()
    {
        var contents = new byte[Chunks * SimulatedCheckpoints.Limits.SnapshotChunkBytes];
        var dice = new Dice((ulong)block.Height.Number);
        for (var at = 0; at < contents.Length; at += 256)
            contents[at] = (byte)dice.Next();
        return contents;
    }

    private StoredSnapshot Certify()
    {
        var manifest = SnapshotManifest.Of(block, new ReadOnlySequence<byte>(Contents), SimulatedCheckpoints.Limits.SnapshotChunkBytes);
        var statement = new CheckpointStatement(block.Epoch, block.Height, block.Id, manifest.Digest);
        var signed = epoch.Committee.Scope.Checkpoint(statement);
        SignatureShare[] shares = [.. signers.Select(signer => new SignatureShare(signer, new ModelSigner(signer).SignShare(signed)))];
        return new StoredSnapshot(manifest, epoch.Verifier.Combine(statement, shares).Certificate?.Value);
    }
}
