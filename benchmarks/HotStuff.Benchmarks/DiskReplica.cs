using System.Buffers;
using System.Diagnostics;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Benchmarks;

/// <summary>Executes blocks as a replica with its state on disk does, with checkpoints on their own thread, but without consensus.</summary>
internal sealed class DiskReplica : IDisposable
{
    // Small enough for every measured state to fill it, so that only memory without a bound differs between sizes.
    private const long CacheBytes = 64 << 20;

    private readonly RocksDbStore _store;
    private readonly StoredState _stored;
    private Task _checkpoint = Task.CompletedTask;

    /// <summary>Starts from the directory's newest checkpoint, if it has one.</summary>
    public DiskReplica(string directory, ChainId chain, ReplicatedState state, Height committed)
    {
        State = state;
        _store = RocksDbStore.Open(directory, chain, state.Limits, Durability.Fsync);
        _stored = new StoredState(new(state, chain, _store, new RocksDisk(Path.Combine(directory, "state"), CacheBytes), IsOnDisk: true));
        _stored.Start(committed);
    }

    public ReplicatedState State { get; }

    /// <summary>How long each checkpoint took. Read it after <see cref="TakeCheckpoint"/>.</summary>
    public List<TimeSpan> Checkpoints { get; } = [];

    public IReadOnlyList<BatchResults> Execute(Block block)
    {
        var results = State.Execute(block);
        if (State.IsSnapshotDue)
        {
            State.MarkSnapshot();
            if (_checkpoint.IsCompleted)
                BeginCheckpoint();
        }

        _stored.AfterBlock(block);
        while (_stored.TakePause() is { Ticks: > 0 } pause)
            Thread.Sleep(pause);
        return results;
    }

    /// <summary>Waits for a checkpoint of the last block.</summary>
    public void TakeCheckpoint()
    {
        WaitForCheckpoint();
        if (_store.Snapshots.All is not [.., var newest] || newest.Height < State.Height)
            BeginCheckpoint();
        WaitForCheckpoint();
    }

    public void Dispose()
    {
        _stored.Dispose();
        _store.Dispose();
    }

    private void WaitForCheckpoint()
    {
        while (!_checkpoint.Wait(TimeSpan.FromSeconds(1)))
            _stored.ThrowIfFailed();
    }

    private void BeginCheckpoint()
    {
        var (source, last, done) = (_stored.BeginSnapshot(CancellationToken.None), State.Last!, new TaskCompletionSource());
        _checkpoint = done.Task;
        source.Thread!.Run(() =>
        {
            var started = Stopwatch.GetTimestamp();
            using (source.Snapshot)
                Write(source.Snapshot, last);
            _store.Snapshots.Prune(below: last.Height);
            _stored.Prune();
            Checkpoints.Add(Stopwatch.GetElapsedTime(started));
            done.SetResult();
        });
    }

    private void Write(IStateSnapshot snapshot, Block last)
    {
        using var writer = _store.Snapshots.Begin(last, State.Limits.SnapshotChunkBytes);
        var piece = new ArrayBufferWriter<byte>();
        for (var hasMore = true; hasMore; piece.ResetWrittenCount())
        {
            hasMore = snapshot.WriteNext(piece, State.Limits.SnapshotChunkBytes);
            writer.Write(new ReadOnlySequence<byte>(piece.WrittenMemory));
        }

        writer.Complete();
    }
}
