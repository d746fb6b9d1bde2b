using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>A state machine that keeps all of its state in an <see cref="EntryStore"/>, so a replica may keep that state on disk.</summary>
internal interface IStoredMachine
{
    EntryStore Store { get; }

    /// <summary>
    /// The bytes that each command adds to the snapshot interval besides its own, for the time that it takes to execute again. All replicas
    /// must agree on it, so it must never change.
    /// </summary>
    int CommandWeight => 0;

    /// <inheritdoc cref="StoredStateMachine.AddKeysToRead"/>
    void AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys);

    /// <summary>
    /// The <see cref="Checksum"/> of the writes since the last call. It is 0 for a state machine whose binaries may reach the same state by
    /// different writes.
    /// </summary>
    uint TakeWritesChecksum() => 0;

    /// <summary>Called after the entries have been replaced with the state at the given height.</summary>
    void OnRestored(Height height)
    {
    }
}

/// <summary>
/// A state machine's entries, with their snapshots and digest. The entries are in memory until a replica moves them to disk.
/// </summary>
/// <param name="format">The format of full snapshots.</param>
/// <param name="queues">The key prefixes of entries that are deleted in the order in which they were added.</param>
internal sealed class EntryStore(ISnapshotFormat format, params byte[][] queues)
{
    private Digest? _digest;

    public ISnapshotFormat Format => format;

    /// <summary>Modify the entries only through <see cref="Put"/> and <see cref="Delete"/>.</summary>
    public IEntries Entries
    {
        get;
        set => (field, _digest) = (value, null);
    } = new MemoryEntries(new EntryTable(queues));

    /// <summary>Replaces <see cref="InMemory"/> in a restore. If the enumeration throws, the current entries must stay intact.</summary>
    public Func<IEnumerable<SnapshotEntry>, IEntries>? Load { get; set; }

    public static bool IsKey(ReadOnlySpan<byte> bytes) => bytes.Length is > 0 and <= IStateStore.MaxKeyBytes;

    /// <summary>Builds entries in memory that can replace those of this store.</summary>
    public MemoryEntries InMemory(IEnumerable<SnapshotEntry> entries)
    {
        var loaded = new MemoryEntries(new EntryTable(queues));
        foreach (var entry in entries)
            loaded.Put(entry.Key.Span, entry.Value.Span);
        return loaded;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _digest = null;
        Entries.Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        _digest = null;
        Entries.Delete(key);
    }

    public void Snapshot(IBufferWriter<byte> destination)
    {
        using var snapshot = new EntrySnapshot(Entries, format);
        while (snapshot.WriteNext(destination, int.MaxValue))
        {
        }
    }

    // For a state on disk, a replica takes snapshots from the database files instead of calling this method.
    public IStateSnapshot BeginSnapshot() =>
        Entries is MemoryEntries memory ? new EntrySnapshot(memory.Freeze(), format) : new WrittenSnapshot(Snapshot);

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        using var stream = new MemoryStream(snapshot.ToArray());
        Restore(stream);
    }

    public void Restore(Stream snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        Entries = (Load ?? InMemory)(Checked(format.ReadEntries(snapshot, isWhole: true)));
    }

    public Digest Digest() => _digest ??= SnapshotDigest.Of(Snapshot);

    private static IEnumerable<SnapshotEntry> Checked(IEnumerable<SnapshotEntry> entries)
    {
        var (previous, count) = (ReadOnlyMemory<byte>.Empty, 0L);
        foreach (var entry in entries)
        {
            if (!IsKey(entry.Key.Span) || previous.Span.SequenceCompareTo(entry.Key.Span) >= 0
                || entry.Value.Length > IStateStore.MaxValueBytes)
            {
                throw new InvalidDataException($"Entry {count} in the snapshot is out of order, or its key or value has a wrong length.");
            }

            (previous, count) = (entry.Key, count + 1);
            yield return entry;
        }
    }
}
