namespace HotStuff.PrivateValues;

/// <summary>
/// The folder with the values that a member holds of one sender. A change replaces whole files, so an erased value is in none of them, and
/// the folder can be copied at any time. Thread-safe.
/// </summary>
internal sealed class Shelf(IValueFiles files, string folder, HostRuntime runtime, Action<IEnumerable<Guid>>? changed = null)
{
    private const string PackSuffix = ".pack";
    private const string ValueSuffix = ".value";

    private readonly IdLog _erased = new(folder, "erased");
    private readonly IdLog _revoked = new(folder, "revoked");
    private readonly Turns _changing = new();
    private long _nextErasure = long.MinValue;

    /// <summary>The names of the files with values.</summary>
    public IEnumerable<string> Names => files.List(folder).Where(IsValueFile);

    public IEnumerable<FileEntry> Entries => Names.SelectMany(EntriesOf);

    private MirroredFiles? Mirror => files as MirroredFiles;

    private Shelf? Backup => Mirror is { } mirrored ? new Shelf(mirrored.OpenBackup(folder), folder, runtime) : null;

    public static bool IsValueFile(string name) =>
        name.EndsWith(PackSuffix, StringComparison.Ordinal) || name.EndsWith(ValueSuffix, StringComparison.Ordinal);

    public static string NameOf(Guid id, int length) => length <= ValueRow.SmallBytes ? PackName(id) : OwnName(id);

    public ValueFile Open(string name) => new(files.Open(folder, name));

    /// <summary>The values that only the backup has. It has missed their removal, or this folder has lost them.</summary>
    /// <exception cref="IOException">The backup cannot be used.</exception>
    public IEnumerable<FileEntry> OnlyInBackup() => Backup is not { } backup ? [] : Mirror!.Unequal(folder).Where(IsValueFile).ToList()
        .SelectMany(name => backup.EntriesOf(name).ExceptBy(EntriesOf(name).Select(entry => entry.Id), entry => entry.Id));

    /// <summary>The ids that no file has, whatever their length.</summary>
    public List<Guid> Lacking(IEnumerable<Guid> ids) => [.. ids.GroupBy(PackName).SelectMany(pack =>
    {
        using var file = Open(pack.Key);
        return pack.Where(id => !file.Has(id) && !HasOwnFile(id)).ToList();
    })];

    public List<ValueRow> Lacking(IEnumerable<ValueRow> rows) => [.. rows.GroupBy(row => NameOf(row.Id, row.Length)).SelectMany(group =>
    {
        using var file = Open(group.Key);
        return group.Where(row => !file.Has(row)).ToList();
    })];

    /// <summary>Begins the file of a large value. The caller writes the salt and the bytes.</summary>
    public IDraft CreateDraft()
    {
        RequireRoom();
        var draft = files.CreateDraft();
        draft.Stream.Position = ValueFile.StartOfSingle;
        return draft;
    }

    public Task AddAsync(IDraft draft, FileEntry entry) => ChangeAsync(() =>
    {
        draft.Stream.Position = 0;
        draft.Stream.Write(ValueFile.HeaderOf([entry]));
        draft.Commit(folder, OwnName(entry.Id));
        _nextErasure = Math.Min(_nextErasure, entry.EraseAt);
        changed?.Invoke([entry.Id]);
    });

    public Task AddAsync(IReadOnlyList<(FileEntry Entry, byte[] Salted)> small) => small.Count == 0 ? Task.CompletedTask : ChangeAsync(() =>
    {
        RequireRoom();
        foreach (var pack in small.GroupBy(value => PackName(value.Entry.Id)))
        {
            if (Mirror is { } mirrored && EntriesOf(pack.Key).Count == 0)
                mirrored.Import(folder, pack.Key);
            Rewrite(files, pack.Key, [.. pack.Select(value => value.Entry.Id)], [.. pack]);
        }

        _nextErasure = Math.Min(_nextErasure, small.Min(value => value.Entry.EraseAt));
        changed?.Invoke(small.Select(value => value.Entry.Id));
    });

    /// <summary>Copies values of another folder's file.</summary>
    public async Task AddAsync(ValueFile file, IEnumerable<FileEntry> entries)
    {
        var bySize = entries.ToLookup(entry => entry.Length <= ValueRow.SmallBytes);
        await AddAsync([.. bySize[true].Select(entry => (entry, file.ReadSalted(entry.Id)))]);
        foreach (var entry in bySize[false])
        {
            using var draft = CreateDraft();
            await file.SeekTo(entry.Id).CopyToAsync(draft.Stream, Commitment.ChunkBytes);
            await AddAsync(draft, entry);
        }
    }

    public Task ClearAsync() => ChangeAsync(() => files.List(folder).ToList().ForEach(name => files.Delete(folder, name)));

    public Task RemoveAsync(IReadOnlyCollection<Guid> ids) => ids.Count == 0 ? Task.CompletedTask : ChangeAsync(() => Remove(ids));

    /// <summary>Removes values, and remembers why: for the member's other hosts, and in case a restore takes the chain back.</summary>
    public Task EraseAsync(IReadOnlyCollection<Guid> erased, IReadOnlyCollection<Guid> revoked) => ChangeAsync(() =>
    {
        // On a full disk, this makes the room for the logs.
        Remove([.. erased, .. revoked]);
        _erased.Append(files, erased);
        _revoked.Append(files, revoked);
    });

    /// <summary>Removes the values whose time of erasure has come, without asking the chain.</summary>
    public async Task RemoveExpiredAsync(long now)
    {
        if (Volatile.Read(ref _nextErasure) > now)
            return;
        await ChangeAsync(() =>
        {
            var next = ValueRow.Never;
            foreach (var name in Names)
            {
                var entries = EntriesOf(name);
                Remove([.. entries.Where(entry => entry.EraseAt <= now).Select(entry => entry.Id)]);
                next = entries.Select(entry => entry.EraseAt).Where(time => time > now).Append(next).Min();
            }

            _nextErasure = next;
        });
    }

    public List<FileEntry> EntriesOf(string name)
    {
        using var file = Open(name);
        return [.. file.Entries];
    }

    /// <summary>The ids that <see cref="EraseAsync"/> has recorded as erased.</summary>
    public IEnumerable<Guid> ErasedIds() => _erased.Read(files);

    /// <summary>Those of the ids that this folder or its backup has recorded. A revoked value that is here was granted again.</summary>
    public HashSet<Guid> RecordedAmong(IReadOnlySet<Guid> ids)
    {
        var found = new HashSet<Guid>();
        OnEachSide(side =>
            found.UnionWith(_erased.Read(side).Where(ids.Contains).Concat(Lacking(_revoked.Read(side).Where(ids.Contains)))));
        return found;
    }

    /// <summary>Reads a small file of the host's own; empty if it is absent.</summary>
    public byte[] ReadNote(string name)
    {
        using var file = files.Open(folder, name) ?? Stream.Null;
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    public Task WriteNoteAsync(string name, byte[] bytes) => ChangeAsync(() => Write(files, name, bytes));

    /// <summary>Takes the record of erasures from the backup, if it was lost.</summary>
    public Task RecoverLogsAsync() => Mirror is not { } mirrored ? Task.CompletedTask : ChangeAsync(() =>
    {
        foreach (var name in _erased.Files.Where(name => LengthOf(name) == 0))
            mirrored.Import(folder, name);
    });

    /// <summary>Replaces a missing or damaged file with the backup's. It deletes a file that stays unreadable.</summary>
    public Task RecoverAsync(string name) => ChangeAsync(() =>
    {
        Mirror?.Import(folder, name);
        if (EntriesOf(name).Count == 0 && LengthOf(name) > 0)
            files.Delete(folder, name);
    });

    /// <summary>Gives the folder and its backup the values that either has.</summary>
    public async Task EqualizeAsync(CancellationToken cancellation)
    {
        if (Backup is not { } backup)
            return;
        foreach (var names in Mirror!.Unequal(folder).Chunk(16))
        {
            cancellation.ThrowIfCancellationRequested();
            await ChangeAsync(() => Array.ForEach(names, Equalize));
            Volatile.Write(ref _nextErasure, long.MinValue);
        }

        void Equalize(string name)
        {
            using (var copy = IsValueFile(name) && LengthOf(name) > 0 ? backup.Open(name) : new ValueFile(null))
            {
                var lacking = copy.Entries.ExceptBy(EntriesOf(name).Select(entry => entry.Id), entry => entry.Id).ToList();
                if (lacking.Count > 0 && name.EndsWith(PackSuffix, StringComparison.Ordinal))
                    Rewrite(files, name, [], lacking.ConvertAll(entry => (entry, copy.ReadSalted(entry.Id))));
                else if (lacking.Count > 0)
                    Mirror.Import(folder, name);
            }

            Mirror.Equalize(folder, name);
        }
    }

    private static string PackName(Guid id) => $"{Ids.PackOf(id):N}{PackSuffix}";

    private static string OwnName(Guid id) => $"{id:N}{ValueSuffix}";

    private bool HasOwnFile(Guid id) => LengthOf(OwnName(id)) > 0;

    private long LengthOf(string name) => files.StampOf(folder, name)?.Length ?? 0;

    private async Task ChangeAsync(Action change)
    {
        using var turn = await _changing.TakeAsync();
        await runtime.RunBlocking(() =>
        {
            change();
            files.Flush(folder);
        });
    }

    private void RequireRoom()
    {
        if (!files.HasRoom)
            throw new IOException("No space left for more private values: their volume is nearly full");
    }

    private void OnEachSide(Action<IValueFiles> change)
    {
        if (Mirror is { } mirrored)
            mirrored.OnEachSide(folder, change);
        else
            change(files);
    }

    private void Remove(IReadOnlyCollection<Guid> ids) => OnEachSide(side =>
    {
        changed?.Invoke(ids);
        foreach (var id in ids)
            side.Delete(folder, OwnName(id));
        foreach (var pack in ids.GroupBy(PackName))
        {
            try
            {
                Rewrite(side, pack.Key, [.. pack], []);
            }
            catch (IOException failure) when (FileErrors.IsDiskFull(failure))
            {
                using var file = new ValueFile(side.Open(folder, pack.Key));
                foreach (var (start, length) in pack.Where(file.Has).SelectMany(file.PartsOf))
                    side.Wipe(folder, pack.Key, start, length);
            }
        }
    });

    private void Rewrite(IValueFiles side, string name, HashSet<Guid> removed, List<(FileEntry Entry, byte[] Salted)> values)
    {
        using (var old = new ValueFile(side.Open(folder, name)))
        {
            // A damaged file may have any value.
            if (values.Count == 0 && !old.IsEmpty && !removed.Any(old.Has))
                return;
            values.AddRange(old.Entries.Where(entry => !removed.Contains(entry.Id)).Select(entry => (entry, old.ReadSalted(entry.Id))));
        }

        if (values.Count == 0)
            side.Delete(folder, name);
        else
            Write(side, name, [ValueFile.HeaderOf(values.ConvertAll(value => value.Entry)), .. values.Select(value => value.Salted)]);
    }

    private void Write(IValueFiles side, string name, params byte[][] parts)
    {
        using var draft = side.CreateDraft();
        var buffered = new BufferedStream(draft.Stream, 64 * 1024);
        foreach (var part in parts)
            buffered.Write(part);
        buffered.Flush();
        draft.Commit(folder, name);
    }
}
