using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>A chain that reached height 12 in epoch 0, and was restored from height 4. The test holds all keys.</summary>
internal sealed class ForkedChain
{
    public ForkedChain(ClientAuthorities? authorities = null)
    {
        var options = ChainOptions.Default with { Limits = ChainOptions.Default.Limits with { Authorities = authorities } };
        (Genesis, var keys) = KeyGenerator.Create("forked", 4, options: options);
        Signers = [.. keys.Select(key => key.CreateSigner())];
        First = EpochChain.Of(Genesis);
        while (Lost.Count < 12)
            Lost.Add(Child(Lost.LastOrDefault(Block.Genesis(Genesis.ChainId))));
        (Kept, Restored) = End(Lost[..4], NextEpoch.Draft(First.Latest, salvage: Salvage.Of(Certify(Lost[3]), new([1]))));
    }

    public Genesis Genesis { get; }

    public IReadOnlyList<ReplicaSigner> Signers { get; }

    public EpochChain First { get; }

    public EpochChain Restored { get; }

    public List<Block> Lost { get; } = [];

    /// <summary>The restored history, up to the opening block of epoch 1.</summary>
    public List<Block> Kept { get; }

    /// <summary>Links to r1 to r7, which are up and discard what they are sent unless <paramref name="change"/> says otherwise.</summary>
    public static PeersSnapshot Peers(Func<PeerLink, PeerLink>? change = null) => new(Enumerable.Range(1, 7)
        .Select(peer => new PeerLink(new PeerAddress(new ReplicaId(peer), "peer", peer), Akka.Actor.ActorRefs.Nobody, true, Expected: 1, Own: 2))
        .Select(change ?? (link => link)));

    public Genesis Trusting(EpochChain epochs) => Genesis.Trusting(epochs.Since(Epoch.Genesis));

    public (List<Block> Blocks, EpochChain Epochs) End(List<Block> blocks, NextEpoch next, EpochChain? epochs = null)
    {
        var closing = Child(blocks[^1], next.ToChange(Genesis.Limits));
        return ([.. blocks, closing, Block.Opening(Genesis.ChainId, closing)], (epochs ?? First).EndAt(closing, next, Signers));
    }

    public Block Child(Block parent, params CommandBatch[] batches) => Block.Create(
        Genesis.ChainId, parent.Epoch, parent.View.Next, parent.Height.Next, DateTimeOffset.UnixEpoch.AddDays(parent.Height.Next.Number), default,
        Certify(parent), batches, [], true);

    public QuorumCertificate Certify(Block block)
    {
        var statement = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
        return block.View == View.Genesis
            ? new QuorumCertificate(statement, Signature.None)
            : First.History.Latest.Combine(statement, Shares(SignedBytes.Vote(Genesis.ChainId, statement))).Certificate!.Value;
    }

    public ReplicatedState StateAfter(IEnumerable<Block> blocks)
    {
        var state = OfflineState.CreateState(Genesis, new KnownEpochs(Trusting(Restored), []), new KeyValueStore());
        foreach (var block in blocks)
            state.Execute(block);
        return state;
    }

    public (SnapshotManifest Manifest, CheckpointCertificate Certificate, byte[] Contents) CheckpointAfter(List<Block> blocks)
    {
        var contents = new ArrayBufferWriter<byte>();
        StateAfter(blocks).Snapshot(contents);
        var manifest = SnapshotManifest.Of(blocks[^1], new ReadOnlySequence<byte>(contents.WrittenMemory), Genesis.Limits.SnapshotChunkBytes);
        var statement = new CheckpointStatement(blocks[^1].Epoch, manifest.Height, manifest.Block, manifest.Digest);
        var certificate = First.History.Latest.Combine(statement, Shares(SignedBytes.Checkpoint(Genesis.ChainId, statement))).Certificate!;
        return (manifest, certificate.Value, contents.WrittenSpan.ToArray());
    }

    public MemoryStream BackupOf(List<Block> blocks, EpochChain epochs, int checkpointAt = 2)
    {
        var (stream, (manifest, checkpoint, contents)) = (new MemoryStream(), CheckpointAfter(blocks[..checkpointAt]));
        var file = new RecordFile(stream, "backup", Backup.FileType);
        Backup.Begin(file, epochs, checkpoint, manifest, Certify(blocks[^1]));
        foreach (var block in blocks.Skip(checkpointAt).Reverse())
            file.Append(RecordKind.Block, block.Encoded.Span);
        file.Append(RecordKind.Chunk, contents);
        file.Append(RecordKind.End, []);
        return stream;
    }

    private SignatureShare[] Shares(byte[] statement) => [.. Signers.Select(signer => new SignatureShare(signer.Replica, signer.SignShare(statement)))];
}
