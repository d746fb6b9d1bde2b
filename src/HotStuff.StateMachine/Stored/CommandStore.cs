namespace HotStuff.StateMachine;

/// <summary>The store as one command or query sees it. Changes are buffered in an overlay until the command has succeeded.</summary>
internal sealed class CommandStore(EntryStore store) : IStateStore
{
    // Creating an overlay costs more than the writes of a typical command, so a small one is reused.
    private const int MaxReusedEntries = 32;
    private const int MaxReusedBytes = 64 * 1024;

    private readonly Scans _scans = new();
    private Use _use;
    private EntryTable? _changes;
    private EntryTable? _emptied;

    // The overlay's earlier entries for the writes of the running attempt. A null value is a removal.
    private Stack<(byte[] Key, bool Existed, byte[]? Value)>? _overwritten;

    private enum Use
    {
        None,
        Query,
        Command,
    }

    public bool IsCommand => _use == Use.Command;

    public bool HasChanges => _changes is not null;

    /// <summary>The memory that the changes take. It may differ between binaries.</summary>
    public long ChangedBytes => _changes?.Bytes ?? 0;

    private IEntries Entries => _use != Use.None
        ? store.Entries
        : throw new InvalidOperationException("The state can be used only during a command or a query.");

    private EntryTable Changes
    {
        get
        {
            if (_use != Use.Command)
                throw new InvalidOperationException("The state can be changed only during a command.");
            if (_changes is null)
                _scans.Close();
            _scans.NoteWrite();
            return _changes ??= _emptied ?? new EntryTable();
        }
    }

    public void Begin(bool isCommand) => _use = _use == Use.None
        ? isCommand ? Use.Command : Use.Query
        : throw new InvalidOperationException("Another command or query is using the state.");

    /// <summary>Opens a cursor over the command's writes and removals; null if there are none.</summary>
    public EntryCursor? OpenChanges() => _changes?.OpenCursor();

    /// <summary>Adds the command's writes and removals to a <see cref="Checksum"/>, in the order of their keys.</summary>
    /// <remarks>Those that change nothing are left out, because a correct program may skip them.</remarks>
    public uint AppendChanges(uint checksum)
    {
        using var change = OpenChanges();
        if (change is null)
            return checksum;
        for (change.Seek([]); change.IsValid; change.Next())
        {
            var existed = Entries.TryGet(change.Key, out var before);
            if (change.IsRemoval ? !existed : existed && before.SequenceEqual(change.Value))
                continue;
            checksum = Checksum.Append(checksum, change.Key);
            if (!change.IsRemoval)
                checksum = Checksum.Append(checksum, change.Value);
        }

        return checksum;
    }

    /// <summary>Whether the storage quota lets the command make its changes. <see cref="Commit"/> does not check that.</summary>
    public bool FitsQuota(Allowance allowance, EntryPayer? exempt = null) =>
        _changes is null || store.Ledger is not { } ledger || ledger.Allows(_changes, allowance, exempt);

    public void Commit(EntryPayer? payerOf = null)
    {
        _scans.Close();
        if (_changes is null)
            return;
        using var change = _changes.OpenCursor();
        for (change.Seek([]); change.IsValid; change.Next())
        {
            if (change.IsRemoval)
                store.DeleteCharged(change.Key);
            else
                store.TryPutCharged(change.Key, change.Value, Allowance.Unlimited, payerOf?.Invoke(change.Key));
        }
    }

    public void End()
    {
        Undo();
        _use = Use.None;
    }

    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        if (_changes is not null && _changes.TryFind(key, out var change))
            return change.IsRemoval ? null : change.Value.ToArray();
        return EntryStore.IsKey(key) && Entries.TryGet(key, out var value) ? value.ToArray() : null;
    }

    public bool Contains(ReadOnlySpan<byte> key) => _changes is not null && _changes.TryFind(key, out var change)
        ? !change.IsRemoval
        : EntryStore.IsKey(key) && Entries.TryGet(key, out _);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!EntryStore.IsKey(key))
            throw new ArgumentException($"The key has {key.Length} bytes; allowed: 1 to {IStateStore.MaxKeyBytes}.", nameof(key));
        if (value.Length > IStateStore.MaxValueBytes)
            throw new ArgumentException($"The value has {value.Length} bytes; allowed: {IStateStore.MaxValueBytes}.", nameof(value));
        Remember(key);
        Changes.Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        var changes = Changes;
        if (!EntryStore.IsKey(key))
            return;
        Remember(key);
        changes.PutRemoval(key);
    }

    /// <summary>Runs a part of a command. If it throws, its writes are rolled back, and earlier ones stay.</summary>
    public void Attempt(Action part)
    {
        var overwritten = _overwritten = [];
        try
        {
            part();
        }
        catch
        {
            _scans.Close();
            foreach (var (key, existed, value) in overwritten)
            {
                if (!existed)
                    Changes.Remove(key);
                else if (value is null)
                    Changes.PutRemoval(key);
                else
                    Changes.Put(key, value);
            }

            throw;
        }
        finally
        {
            _overwritten = null;
        }
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlySpan<byte> first, ReadOnlySpan<byte> limit) =>
        _scans.Enumerate(OpenCursor, first.ToArray(), limit.IsEmpty ? null : limit.ToArray(), isDescending: false);

    /// <summary>Enumerates the entries of <see cref="Scan"/> in descending order. The limit must not be empty.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> ScanDown(ReadOnlySpan<byte> first, ReadOnlySpan<byte> limit) =>
        _scans.Enumerate(OpenCursor, first.ToArray(), limit.ToArray(), isDescending: true);

    public void Undo()
    {
        _scans.Close();
        if (_changes is null)
            return;
        _emptied = _changes is { Count: <= MaxReusedEntries, Bytes: <= MaxReusedBytes } ? _changes : null;
        _emptied?.Clear();
        _changes = null;
    }

    private EntryCursor OpenCursor() =>
        _changes is null ? Entries.OpenCursor() : _changes.OpenCursorOver(new SteppingCursor(Entries.OpenCursor()), new EmptyRanges());

    private void Remember(ReadOnlySpan<byte> key) => _overwritten?.Push(Changes.TryFind(key, out var change)
        ? (key.ToArray(), true, change.IsRemoval ? null : change.Value.ToArray())
        : (key.ToArray(), false, null));
}
