using System.Buffers.Binary;

namespace HotStuff.PrivateValues;

/// <summary>
/// The folder with the values that a member holds of one sender. A change replaces whole files, so an erased value is in none of them, and
/// the folder can be copied at any time. Thread-safe.
/// </summary>
internal sealed class Shelf(IValueFiles files, string folder, HostRuntime runtime)
{
    private const string PackSuffix = ".pack";
    private const string ValueSuffix = ".value";
    private const string HistoryFile = "history";

    // Two logs take turns, which keeps at least the last million erasures.
    private const int MaxLogBytes = 16 * 1024 * 1024;
    private static readonly string[] Logs = ["erased-0", "erased-1"];

    private readonly Turns _changing = new();
    private long _nextErasure = long.MinValue;

    /// <summary>The names of the files with values.</summary>
    public IEnumerable<string> Names => files.List(folder).Where(IsValueFile);

    public static bool IsValueFile(string name) =>
        name.EndsWith(PackSuffix, StringComparison.Ordinal) || name.EndsWith(ValueSuffix, StringComparison.Ordinal);

    public static string NameOf(Guid id, int length) => length <= ValueRow.SmallBytes ? PackName(id) : OwnName(id);

    public ValueFile Open(string name) => new(files.Open(folder, name));

    /// <summary>The folder's copy; null without a backup.</summary>
    public Shelf? OpenBackup() => files is MirroredFiles mirrored ? new Shelf(mirrored.OpenBackup(folder), folder, runtime) : null;

    public DateTimeOffset WrittenAt(string name) => files.StampOf(folder, name)?.WrittenAt ?? default;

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
    });

    public Task AddAsync(IReadOnlyList<(FileEntry Entry, byte[] Salted)> small) => small.Count == 0 ? Task.CompletedTask : ChangeAsync(() =>
    {
        foreach (var pack in small.GroupBy(value => PackName(value.Entry.Id)))
            Rewrite(pack.Key, [.. pack.Select(value => value.Entry.Id)], [.. pack]);
        _nextErasure = Math.Min(_nextErasure, small.Min(value => value.Entry.EraseAt));
    });

    /// <summary>Copies those of the values that another folder's file has.</summary>
    public async Task AddAsync(ValueFile file, IEnumerable<ValueRow> rows)
    {
        var bySize = rows.Where(file.Has).Select(FileEntry.Of).ToLookup(entry => entry.Length <= ValueRow.SmallBytes);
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

    /// <summary>Removes values, and remembers that they were erased, in case a restore takes the chain back.</summary>
    public Task EraseAsync(IReadOnlyCollection<Guid> ids) => ChangeAsync(() =>
    {
        var log = LengthOf(Logs[0]) >= MaxLogBytes || LengthOf(Logs[1]) is > 0 and < MaxLogBytes ? 1 : 0;
        if (files.AppendIds(folder, Logs[log], [.. ids.SelectMany(Ids.BytesOf)]) >= MaxLogBytes)
            files.Delete(folder, Logs[1 - log]);
        Remove(ids);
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

    /// <summary>The ids that <see cref="EraseAsync"/> has recorded.</summary>
    public IEnumerable<Guid> ErasedIds()
    {
        var id = new byte[Ids.Bytes];
        foreach (var name in Logs)
        {
            using var log = new BufferedStream(files.Open(folder, name) ?? Stream.Null);
            while (log.ReadAtLeast(id, id.Length, throwOnEndOfStream: false) == id.Length)
                yield return Ids.Read(id);
        }
    }

    /// <summary>The last history of the chain in which the recorded erasures were repeated.</summary>
    public long ReadHistory()
    {
        Span<byte> bytes = stackalloc byte[8];
        using var file = files.Open(folder, HistoryFile);
        return file?.ReadAtLeast(bytes, 8, throwOnEndOfStream: false) == 8 ? BinaryPrimitives.ReadInt64BigEndian(bytes) : 0;
    }

    public Task WriteHistoryAsync(long history) => ChangeAsync(() => Write(HistoryFile, OwnKeys.BytesOf(history)));

    /// <summary>Takes the record of erasures from the backup, if it was lost.</summary>
    public Task RecoverLogsAsync() => files is not MirroredFiles mirrored ? Task.CompletedTask : ChangeAsync(() =>
    {
        foreach (var name in Logs.Where(name => LengthOf(name) == 0))
            mirrored.Import(folder, name);
    });

    /// <summary>Replaces a missing or damaged file with the backup's. It deletes a file that stays unreadable.</summary>
    public Task RecoverAsync(string name) => ChangeAsync(() =>
    {
        (files as MirroredFiles)?.Import(folder, name);
        if (EntriesOf(name).Count == 0)
            files.Delete(folder, name);
    });

    /// <summary>Gives the folder and its backup the same files.</summary>
    public async Task EqualizeAsync(CancellationToken cancellation)
    {
        if (files is not MirroredFiles mirrored)
            return;
        foreach (var names in mirrored.Unequal(folder).Chunk(16))
        {
            cancellation.ThrowIfCancellationRequested();
            await ChangeAsync(() => Array.ForEach(names, name => mirrored.Equalize(folder, name)));
            Volatile.Write(ref _nextErasure, long.MinValue);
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

    private void Remove(IReadOnlyCollection<Guid> ids)
    {
        foreach (var pack in ids.GroupBy(PackName))
            Rewrite(pack.Key, [.. pack], []);
        foreach (var id in ids)
            files.Delete(folder, OwnName(id));
    }

    private void Rewrite(string name, HashSet<Guid> removed, List<(FileEntry Entry, byte[] Salted)> values)
    {
        if (files is MirroredFiles mirrored && EntriesOf(name).Count == 0)
            mirrored.Import(folder, name);
        using (var old = Open(name))
        {
            if (values.Count == 0 && !old.IsEmpty && !removed.Any(old.Has))
                return;
            values.AddRange(old.Entries.Where(entry => !removed.Contains(entry.Id)).Select(entry => (entry, old.ReadSalted(entry.Id))));
        }

        if (values.Count == 0)
            files.Delete(folder, name);
        else
            Write(name, [ValueFile.HeaderOf(values.ConvertAll(value => value.Entry)), .. values.Select(value => value.Salted)]);
    }

    private void Write(string name, params byte[][] parts)
    {
        using var draft = files.CreateDraft();
        var buffered = new BufferedStream(draft.Stream, 64 * 1024);
        foreach (var part in parts)
            buffered.Write(part);
        buffered.Flush();
        draft.Commit(folder, name);
    }
}
