using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// A state machine that keeps all of its state in <see cref="State"/>, and none in fields. Each replica chooses whether to store the state
/// in memory or on disk. This class provides full and incremental snapshots, and digests.
/// </summary>
/// <remarks>
/// The rules of <see cref="IStateMachine"/> apply. A subclass that also declares <see cref="IProvableState"/> lets clients read any entry
/// with a proof.
/// </remarks>
public abstract class StoredStateMachine : IStateMachine, IStoredMachine
{
    private readonly EntryStore _store;
    private readonly CommandStore _state;
    private uint _written;

    /// <summary>Creates an empty state.</summary>
    protected StoredStateMachine()
        : this(KeyValueFormat.Instance)
    {
    }

    /// <summary>Creates an empty state that keeps the snapshot format of an existing chain.</summary>
    protected StoredStateMachine(ISnapshotFormat format)
    {
        ArgumentNullException.ThrowIfNull(format);
        _store = new EntryStore(format);
        _state = new CommandStore(_store);
    }

    /// <inheritdoc/>
    public virtual int LatestVersion => 1;

    /// <inheritdoc/>
    public virtual string StateMachineName => MachineNames.Of(GetType());

    EntryStore IStoredMachine.Store => _store;

    /// <summary>Whether a new build may have changed the rules. The checksum that shows this costs a read for each write.</summary>
    private protected virtual bool HasOwnRules => true;

    /// <summary>The entries. Usable only during <see cref="OnCommand"/> and <see cref="OnQuery"/>.</summary>
    protected IStateStore State => _state;

    /// <inheritdoc/>
    public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        _state.Begin(isCommand: true);
        try
        {
            OnCommand(context, command, result);
            if (HasOwnRules)
                _written = _state.AppendChanges(_written);
            _state.Commit();
        }
        finally
        {
            _state.End();
        }
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        _state.Begin(isCommand: false);
        try
        {
            OnQuery(query, result);
        }
        finally
        {
            _state.End();
        }
    }

    /// <inheritdoc/>
    public virtual string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return grant.WhyLacksRight(isQuery);
    }

    /// <inheritdoc/>
    public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

    /// <inheritdoc/>
    public IStateSnapshot BeginSnapshot() => _store.BeginSnapshot();

    /// <inheritdoc/>
    public void Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);

    /// <inheritdoc/>
    public void Restore(Stream snapshot) => _store.Restore(snapshot);

    /// <inheritdoc/>
    public Digest Digest() => _store.Digest();

    /// <inheritdoc cref="IProvableState.ReadEntries"/>
    public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole) => _store.Format.ReadEntries(snapshot, isWhole);

    uint IStoredMachine.TakeUncomparedChecksum() => Interlocked.Exchange(ref _written, 0);

    void IStoredMachine.AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys) => AddKeysToRead(command, keys);

    /// <summary>
    /// Applies one command and writes its result. An exception discards all of the command's changes, and stops the replica.
    /// </summary>
    protected abstract void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result);

    /// <summary>Answers a query.</summary>
    protected abstract void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result);

    /// <summary>
    /// Lists the keys that a command will probably read, so that a replica with its state on disk can prefetch them during the vote.
    /// </summary>
    /// <remarks>This method runs on other threads, and must use only its arguments. Wrong keys and exceptions only cost time.</remarks>
    protected virtual void AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
    {
    }
}
