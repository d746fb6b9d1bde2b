using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>The state of one replica without actors and threads. Its blocks, snapshots and disk outlive a stop.</summary>
internal sealed class StateReplica(IStateDisk disk, ProtocolLimits limits) : IDisposable
{
    public static readonly ProtocolLimits Paged = Formats.Default.Limits with { SnapshotBlocks = 16 };

    private StoredState? _stored;

    public WatchedDisk Disk { get; } = new(disk);

    public MemoryStore Store { get; set; } = new(Chains.Chain);

    public ReplicatedState State { get; set; } = null!;

    public StoredState Stored => _stored!;

    public SnapshotManifest Newest => Store.Snapshots.All[^1].Manifest;

    /// <summary>The blocks that the last start executed again.</summary>
    public long Replayed { get; private set; }

    public Func<IStateMachine, ReplicatedState>? NewState { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public bool HasPeers { get; init; } = true;

    public long BatchCommands { get; init; } = 200;

    /// <summary>Whether a snapshot that is due is taken.</summary>
    public Func<bool> TakesSnapshot { get; set; } = () => true;

    public static Block Child(Block parent, params IEnumerable<byte[]> commands) => Formats.Default.CreateBlock(
        Chains.Chain,
        Epoch.Genesis,
        new View(parent.View.Number + 1),
        parent.Height.Next,
        new ReplicaId(0),
        new QuorumCertificate(new VoteStatement(Epoch.Genesis, parent.View, parent.Id, Phase.Generic), new Signature(new byte[] { 1 })),
        commands.Select(command => (ReadOnlyMemory<byte>)command).ToArray() is { Length: > 0 } all
            ? [Formats.Default.CreateBatch(new ClientId((UInt128)parent.Height.Next.Number), 1, all)]
            : []);

    public void Start(bool isOnDisk, IStateMachine? machine = null)
    {
        Dispose();
        machine ??= new KeyValueStore();
        State = NewState?.Invoke(machine) ?? new ReplicatedState(machine, limits);
        _stored = new StoredState(new(State, Chains.Chain, Store, Disk, isOnDisk)
        {
            Runtime = new InlineRuntime { Clock = Time },
            BatchCommands = BatchCommands,
            HasPeers = HasPeers,
        });
        Stored.Start(Store.CommittedHeight);
        for (Replayed = 0; State.Height < Store.CommittedHeight; Replayed++)
            Execute(Store.FindCommitted(State.Height.Next)!, takesSnapshot: false);
    }

    public bool TryRestore(SnapshotManifest manifest) => Stored.TryRestore(manifest);

    /// <summary>Commits a block with these commands.</summary>
    public Block Commit(params IEnumerable<byte[]> commands)
    {
        var block = Child(State.Last ?? Chains.GenesisBlock, commands);
        Commit(block);
        return block;
    }

    public IReadOnlyList<BatchResults> Commit(Block block)
    {
        Store.Commit([block]);
        return Execute(block, TakesSnapshot());
    }

    /// <summary>Commits empty blocks until the next snapshot.</summary>
    public SnapshotManifest Checkpoint()
    {
        do
            Commit();
        while (State.Height.Number % limits.SnapshotBlocks != 0);
        return Newest;
    }

    /// <summary>Loses the last commits, which were not synced. Snapshots stay.</summary>
    public void LoseCommits(int blocks)
    {
        var (before, kept) = (Store, new MemoryStore(Chains.Chain));
        for (var height = 1; height <= before.CommittedHeight.Number - blocks; height++)
            kept.Commit([before.FindCommitted(new Height(height))!]);
        foreach (var snapshot in before.Snapshots.All)
            kept.Snapshots.Write(snapshot.Manifest, new ReadOnlySequence<byte>(before.Snapshots.ReadAll(snapshot.Manifest.Digest)!));
        Store = kept;
    }

    /// <summary>Takes the newest index of another replica, and begins to fetch its entries.</summary>
    public PageFetch BeginFetch(StateReplica peer)
    {
        Store.Snapshots.Write(peer.Newest, new ReadOnlySequence<byte>(peer.Store.Snapshots.ReadAll(peer.Newest.Digest)!));
        var fetch = Stored.Checkpoints.Fetch(peer.Newest);
        fetch.Advance();
        return fetch;
    }

    public byte[] Answer(byte[] request) =>
        Stored.Checkpoints.Read(Newest, entries => PageRequest.Answer(entries, request, Newest.ChunkBytes)).ToArray();

    public void Dispose()
    {
        _stored?.Dispose();
        _stored = null;
    }

    private IReadOnlyList<BatchResults> Execute(Block block, bool takesSnapshot)
    {
        var results = State.Execute(block);
        if (State.IsSnapshotDue)
        {
            State.MarkSnapshot();
            if (takesSnapshot)
                TakeSnapshot(block);
        }

        Stored.AfterBlock(block);
        return results;
    }

    private void TakeSnapshot(Block block)
    {
        using var snapshot = Stored.BeginSnapshot(CancellationToken.None).Snapshot;
        Stored.ThrowIfFailed();
        var written = new ArrayBufferWriter<byte>();
        while (snapshot.WriteNext(written, 500))
        {
        }

        var contents = new ReadOnlySequence<byte>(written.WrittenMemory);
        Store.Snapshots.Write(SnapshotManifest.Of(block, contents, limits.SnapshotChunkBytes), contents);
        Store.Snapshots.Prune(new Height(Math.Max(0, block.Height.Number - (2 * limits.SnapshotBlocks))));
    }
}
