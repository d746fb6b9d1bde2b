using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// Writes the archive of a key-value store with the keys of a quorum, much faster than a cluster could. Commands, blocks and checkpoints
/// have real signatures. The commands overwrite the same entries, so the state does not grow.
/// </summary>
internal sealed class SignedHistory : IDisposable
{
    private const int Entries = 10_000;
    private const int BlockCommands = 20;

    private readonly Genesis _genesis;
    private readonly List<ReplicaSigner> _quorum;
    private readonly KnownEpochs _epochs;
    private readonly ClientSigner _client;
    private readonly ReplicatedState _state;
    private readonly ArchiveAppender _archive;
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddDays(-1);
    private QuorumCertificate _justify;

    public SignedHistory(Genesis genesis, IEnumerable<ReplicaKeys> keys, string archive)
    {
        _genesis = genesis;
        _quorum = [.. keys.Take(genesis.Committee.Quorum).Select(key => key.CreateSigner())];
        _epochs = new KnownEpochs(genesis, []);
        _client = ClientSigner.Create(Chain, Height.Genesis);
        _state = OfflineState.CreateState(genesis, _epochs, new KeyValueStore());
        _archive = new ArchiveAppender(archive, genesis, Height.Genesis, new ArchiveDisk());
        _justify = Block.GenesisCertificate(Chain);
    }

    private ChainId Chain => _genesis.ChainId;

    public void GrowTo(long height)
    {
        while (_state.Height.Number < height)
        {
            var block = NextBlock(_state.Height.Next);
            var vote = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
            _justify = _epochs.Chain.History.Latest.Combine(vote, Shares(SignedBytes.Vote(Chain, vote))).Certificate!.Value;
            if (_archive.OpenBytes >= Archiver.DefaultFileBytes)
                _archive.Finish();
            _archive.Append(block, handovers: []);
            _state.Execute(block);
            if (_state.IsSnapshotDue)
                AppendCheckpoint(block);
        }

        _archive.Flush();
    }

    public void Dispose()
    {
        _archive.Dispose();
        _client.Dispose();
        _quorum.ForEach(signer => signer.Dispose());
    }

    private Block NextBlock(Height height)
    {
        var (first, value) = (((height.Number - 1) * BlockCommands) + 1, new byte[100]);
        var commands = Enumerable.Range(0, BlockCommands).Select(i =>
        {
            Random.Shared.NextBytes(value);
            return (ReadOnlyMemory<byte>)KeyValueCommand.Put(BitConverter.GetBytes((first + i) % Entries), value);
        });
        var batch = CommandBatch.Create(Chain, _client, first, height, [.. commands]);
        var time = DateTimeOffset.FromUnixTimeMilliseconds(_start.ToUnixTimeMilliseconds() + height.Number);
        return Block.Create(
            Chain, Epoch.Genesis, new View(height.Number), height, time, default, _justify, [batch], [], _genesis.Limits.BatchDigests);
    }

    private void AppendCheckpoint(Block block)
    {
        var statement = new CheckpointStatement(block.Epoch, block.Height, block.Id, AuditExecution.DigestOfSnapshot(_state, block));
        var combined = _epochs.Chain.History.Latest.Combine(statement, Shares(SignedBytes.Checkpoint(Chain, statement)));
        _archive.Append(RecordKind.Checkpoint, ArchiveProofs.Encode(combined.Certificate!.Value));
    }

    private List<SignatureShare> Shares(byte[] statement) =>
        _quorum.ConvertAll(signer => new SignatureShare(signer.Replica, signer.SignShare(statement)));
}
