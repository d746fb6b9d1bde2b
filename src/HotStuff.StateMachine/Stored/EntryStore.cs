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

    /// <summary>Whether <see cref="ProtocolLimits.ResponseQuota"/> applies.</summary>
    bool StoresResponses => false;

    /// <summary>Whether a command is a read whose result may differ between replicas. Its client must be ready to read again.</summary>
    bool IsRead(ReadOnlySpan<byte> command) => false;

    /// <summary>Whether a command only advances the time. Hosts send it for the timers of all members.</summary>
    bool IsTick(ReadOnlySpan<byte> command) => false;

    /// <inheritdoc cref="StoredStateMachine.AddKeysToRead"/>
    void AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys);

    /// <summary>
    /// The <see cref="Checksum"/> of the writes since the last call. It is 0 for a state machine whose binaries may reach the same state by
    /// different writes.
    /// </summary>
    uint TakeWritesChecksum() => 0;

    /// <summary>The <see cref="Checksum"/> of the writes since the last call that a node stores, but that peers do not compare.</summary>
    uint TakeUncomparedChecksum() => 0;

    /// <summary>All that decides how this program reads its entries, in lines of text.</summary>
    string DescribeContract() => "";

    /// <summary>Null if this program reads entries as the one with that contract did, up to a version of the rules.</summary>
    string? WhyMisread(string contract, int lastVersion) => null;

    /// <summary>Looks at some of the entries for a difference that no contract shows. Null if it finds none.</summary>
    string? FindMisreadEntries() => null;

    /// <summary>Called after the entries have been replaced with the state at the given height.</summary>
    /// <exception cref="ContractException">This program would misread them.</exception>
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
    /// <summary>The maximum length of a value in <see cref="Stored"/>.</summary>
    public const int MaxStoredValueBytes = IStateStore.MaxValueBytes + PayerTrailer.MaxBytes;

    private Digest? _digest;
    private StorageLedger? _ledger;

    // Null until the ledger has been looked up.
    private IEntries? _visible;

    public ISnapshotFormat Format => format;

    /// <summary>The entries as snapshots and databases have them, with the data of the <see cref="Ledger"/>.</summary>
    public IEntries Stored
    {
        get;
        set => (field, _digest, _ledger, _visible, Generation) = (value, null, null, null, Generation + 1);
    } = new MemoryEntries(new EntryTable(queues));

    /// <summary>Changes when the entries are replaced, which invalidates whatever was read from them.</summary>
    public int Generation { get; private set; }

    /// <summary>The state machine's own measure of its writes, for the snapshot interval. Only its growth is deterministic.</summary>
    public long WrittenBytes { get; set; }

    /// <summary>The entries as the state machine wrote them. Modify them only through the methods of this class.</summary>
    public IEntries Entries => _visible ?? OpenLedger();

    /// <summary>Null if the state has never had a storage quota.</summary>
    public StorageLedger? Ledger => Entries == Stored ? null : _ledger;

    /// <summary>Whether charged writes read their entries first. Any thread may use it, as a hint.</summary>
    public bool ReadsBeforeWrites => _ledger is not null;

    /// <summary>Tells the keys that the state machine never overwrites. The ledger need not read those before a write.</summary>
    public Func<ReadOnlySpan<byte>, bool>? IsWrittenOnce { get; set; }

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

    /// <summary>Makes a command's caller pay for the next charged writes. The first command under a quota creates the ledger.</summary>
    public void ChargeCaller(in CommandContext context)
    {
        if (context.StorageQuota is not null && Ledger is null)
        {
            StorageLedger.Create(Stored, context);
            OpenLedger();
        }

        Ledger?.ChargeCaller(context);
    }

    /// <summary>Writes an entry that members pay for; false if the payer's quota has no room for it.</summary>
    public bool TryPutCharged(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Allowance allowance, string? payer = null)
    {
        _digest = null;
        if (Ledger is { } ledger)
            return ledger.TryPut(key, value, allowance, isKnownAbsent: IsWrittenOnce?.Invoke(key) == true, payer);
        Stored.Put(key, value);
        return true;
    }

    /// <summary>Deletes an entry, and refunds its payers.</summary>
    public void DeleteCharged(ReadOnlySpan<byte> key)
    {
        _digest = null;
        if (Ledger is { } ledger)
            ledger.Delete(key);
        else
            Stored.Delete(key);
    }

    /// <summary>Brings <see cref="Stored"/> up to date. Call it after commands, before those entries are copied.</summary>
    public void SaveLedger()
    {
        if (_ledger?.TrySave() == true)
            _digest = null;
    }

    /// <summary>Writes an entry that nobody ever pays for, because the state machine bounds entries of its kind.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _digest = null;
        Entries.Put(key, value);
    }

    /// <summary>Deletes an entry that <see cref="Put"/> wrote.</summary>
    public void Delete(ReadOnlySpan<byte> key)
    {
        _digest = null;
        Entries.Delete(key);
    }

    public void Snapshot(IBufferWriter<byte> destination)
    {
        SaveLedger();
        using var snapshot = new EntrySnapshot(Stored, format);
        while (snapshot.WriteNext(destination, int.MaxValue))
        {
        }
    }

    // For a state on disk, a replica takes snapshots from the database files instead of calling this method.
    public IStateSnapshot BeginSnapshot()
    {
        SaveLedger();
        return Stored is MemoryEntries memory ? new EntrySnapshot(memory.Freeze(), format) : new WrittenSnapshot(Snapshot);
    }

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        using var stream = new MemoryStream(snapshot.ToArray());
        Restore(stream);
    }

    public void Restore(Stream snapshot) => Stored = (Load ?? InMemory)(Checked(format.ReadEntries(snapshot, isWhole: true)));

    public Digest Digest()
    {
        SaveLedger();
        return _digest ??= SnapshotDigest.Of(Snapshot);
    }

    private IEntries OpenLedger()
    {
        _ledger = StorageLedger.Open(Stored);
        return _visible = _ledger?.Visible ?? Stored;
    }

    private static IEnumerable<SnapshotEntry> Checked(IEnumerable<SnapshotEntry> entries)
    {
        var (previous, count) = (ReadOnlyMemory<byte>.Empty, 0L);
        foreach (var entry in entries)
        {
            var isInPlace = entry.Key.IsEmpty
                ? count == 0 && StorageLedger.IsEncoding(entry.Value.Span)
                : IsKey(entry.Key.Span) && previous.Span.SequenceCompareTo(entry.Key.Span) < 0;
            if (!isInPlace || entry.Value.Length > MaxStoredValueBytes)
                throw new InvalidDataException($"Entry {count} in the snapshot is out of order, or its key or value has a wrong length.");
            (previous, count) = (entry.Key, count + 1);
            yield return entry;
        }
    }
}
