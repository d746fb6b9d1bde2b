using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Monitoring counters since the node started. Thread-safe.</summary>
internal sealed class NodeCounters
{
    private readonly long[] _refusals = new long[Enum.GetValues<Refusal>().Length];
    private readonly long[] _entries = new long[Enum.GetValues<EntryReason>().Length];
    private readonly ConcurrentDictionary<ReplicaId, long> _unpaidBytes = new();
    private long _unauthenticated;
    private long _blocks;
    private long _commands;
    private long _blocksFetched;
    private long _snapshotsFetched;
    private long _statesDiscarded;
    private long _whilePaused;
    private long _flushes;
    private long _queriesFailed;

    /// <summary>Null unless the state machine's requests have names.</summary>
    internal RequestCounters? Requests { get; set; }

    /// <summary>Null without a data directory.</summary>
    internal StateMachine.ReadBans? Bans { get; set; }

    /// <inheritdoc cref="Client.NodeStatus.ValueHolders"/>
    internal IReadOnlyList<ReplicaId> ValueHolders { get; set; } = [];

    /// <inheritdoc cref="Client.NodeStatus.ValueHost"/>
    internal string? ValueHost { get; set; }

    /// <summary>Null on a node without private values.</summary>
    internal ValueReport? Values { get; set; }

    internal PeerActivity Peers { get; } = new();

    /// <summary>How often the state has differed from a certified checkpoint.</summary>
    internal long StatesDiscarded => Volatile.Read(ref _statesDiscarded);

    internal void DiscardedState() => Interlocked.Increment(ref _statesDiscarded);

    /// <summary>The size of the batches in a leader's blocks for which no member's command quota has paid.</summary>
    internal long UnpaidBytesOf(ReplicaId leader) => _unpaidBytes.GetValueOrDefault(leader);

    internal void Unpaid(ReplicaId leader, long bytes) =>
        _unpaidBytes.AddOrUpdate(leader, static (_, added) => added, static (_, sum, added) => sum + added, bytes);

    /// <summary>Counts a rejected input.</summary>
    public void Refused(Refusal reason) => Interlocked.Increment(ref _refusals[(int)reason]);

    /// <summary>Counts a message with an unauthenticated sender or a wrong token.</summary>
    public void Unproven() => Interlocked.Increment(ref _unauthenticated);

    /// <summary>Counts a view that was entered.</summary>
    public void Entered(EntryReason reason) => Interlocked.Increment(ref _entries[(int)reason]);

    /// <summary>Counts committed blocks and the commands in them.</summary>
    public void Committed(int blocks, int commands)
    {
        Interlocked.Add(ref _blocks, blocks);
        Interlocked.Add(ref _commands, commands);
    }

    /// <summary>Counts a message that came while the replica was paused.</summary>
    public void WhilePaused() => Interlocked.Increment(ref _whilePaused);

    /// <summary>Counts an fsync of the safety record.</summary>
    public void Flushed() => Interlocked.Increment(ref _flushes);

    /// <summary>Counts a query that the state machine failed to answer.</summary>
    public void QueryFailed() => Interlocked.Increment(ref _queriesFailed);

    /// <summary>Counts fetched blocks.</summary>
    public void Fetched(int blocks) => Interlocked.Add(ref _blocksFetched, blocks);

    /// <summary>Counts a fetched snapshot.</summary>
    public void FetchedSnapshot() => Interlocked.Increment(ref _snapshotsFetched);

    /// <summary>Number of rejections for a reason.</summary>
    public long RefusedFor(Refusal reason) => Volatile.Read(ref _refusals[(int)reason]);

    /// <summary>Number of views entered for a reason.</summary>
    public long EnteredBy(EntryReason reason) => Volatile.Read(ref _entries[(int)reason]);

    /// <summary>Unauthenticated messages.</summary>
    public long UnprovenMessages => Volatile.Read(ref _unauthenticated);

    /// <summary>Blocks committed since the start.</summary>
    public long BlocksCommitted => Volatile.Read(ref _blocks);

    /// <summary>Committed commands, including duplicates.</summary>
    public long CommandsCommitted => Volatile.Read(ref _commands);

    /// <summary>Messages dropped because the replica was paused.</summary>
    public long DroppedWhilePaused => Volatile.Read(ref _whilePaused);

    /// <summary>Number of fsyncs of the safety record.</summary>
    public long Flushes => Volatile.Read(ref _flushes);

    /// <summary>Queries that the state machine failed to answer since the start.</summary>
    public long QueriesFailed => Volatile.Read(ref _queriesFailed);

    /// <summary>Total rejections.</summary>
    public long AllRefused => Enum.GetValues<Refusal>().Sum(RefusedFor);

    /// <summary>Blocks fetched from peers since the start.</summary>
    public long BlocksFetched => Volatile.Read(ref _blocksFetched);

    /// <summary>Snapshots fetched from peers since the start.</summary>
    public long SnapshotsFetched => Volatile.Read(ref _snapshotsFetched);

    /// <summary>Nonzero rejection counts by reason.</summary>
    public IReadOnlyDictionary<Refusal, long> Refusals =>
        Enum.GetValues<Refusal>().Where(reason => RefusedFor(reason) > 0).ToDictionary(reason => reason, RefusedFor);
}
