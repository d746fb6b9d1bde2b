using System.Collections.Concurrent;

namespace HotStuff.StateStore;

/// <summary>Databases in memory, for replicas without a data directory. Copies share an immutable tree.</summary>
internal sealed class MemoryDisk : IStateDisk
{
    private static readonly ImmutableSortedSet<Entry> Empty =
        ImmutableSortedSet.Create<Entry>(Comparer<Entry>.Create((one, other) => one.Key.AsSpan().SequenceCompareTo(other.Key)));

    private readonly ConcurrentDictionary<string, Contents> _databases = new(StringComparer.Ordinal);

    public IReadOnlyList<string> Names => [.. _databases.Keys.Order(StringComparer.Ordinal)];

    public bool IsSuspect { get; set; }

    public IEntryDatabase Open(string name) => new Database(this, name, _databases.GetOrAdd(name, new Contents(Empty, null, new())));

    public IEntryDatabase OpenToRead(string name) => new Database(this, name, _databases[name]);

    public void Rename(string name, string newName)
    {
        Add(newName, _databases[name]);
        Delete(name);
    }

    public void Delete(string name) => _databases.TryRemove(name, out _);

    private static int CountBelow(ImmutableSortedSet<Entry> entries, ReadOnlySpan<byte> key)
    {
        var index = entries.IndexOf(new Entry(key.ToArray(), []));
        return index >= 0 ? index : ~index;
    }

    private void Add(string name, Contents contents)
    {
        if (!_databases.TryAdd(name, contents))
            throw new InvalidOperationException($"The database {name} exists.");
    }

    private sealed record Entry(byte[] Key, byte[] Value);

    private sealed record Contents(ImmutableSortedSet<Entry> Entries, byte[]? Progress, MemoryNotes Notes);

    private sealed class MemoryNotes : IDatabaseNotes
    {
        private ImmutableDictionary<long, byte[]> _notes = ImmutableDictionary<long, byte[]>.Empty;

        public byte[] Read(long number) => _notes.GetValueOrDefault(number, []);

        public void Write(long number, byte[] note) => _notes = _notes.SetItem(number, note);

        public void DeleteBelow(long number) => _notes = _notes.RemoveRange(_notes.Keys.Where(own => own < number));
    }

    private sealed class Database(MemoryDisk disk, string ownName, Contents contents) : IEntryDatabase
    {
        private volatile Contents _contents = contents;

        public long Count => _contents.Entries.Count;

        public long Bytes => _contents.Entries.Sum(entry => (long)entry.Key.Length + entry.Value.Length);

        public double Backlog => 0;

        public IDatabaseNotes Notes => _contents.Notes;

        public long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
        {
            const int TypicalEntryBytes = 128;
            var entries = _contents.Entries;
            return TypicalEntryBytes * (long)(CountBelow(entries, last) - CountBelow(entries, first));
        }

        public int Read(ReadOnlySpan<byte> key, ref byte[] buffer)
        {
            if (!_contents.Entries.TryGetValue(new Entry(key.ToArray(), []), out var entry))
                return -1;
            buffer = [.. entry.Value];
            return buffer.Length;
        }

        public byte[]? ReadProgress() => _contents.Progress;

        public EntryCursor OpenCursor() => OpenPass(CancellationToken.None);

        public EntryCursor OpenPass(CancellationToken cancellation) => new Cursor(_contents.Entries, cancellation);

        public IEntryBatch Begin(IEnumerable<ReadOnlyMemory<byte>> progress)
        {
            byte[] record = [.. progress.SelectMany(part => part.ToArray())];
            var next = record.Length == 0 ? _contents : _contents with { Progress = record };
            return new Batch(next.Entries.ToBuilder(), entries => disk._databases[ownName] = _contents = next with { Entries = entries });
        }

        public void Link(string name) => disk.Add(name, _contents with { Notes = new() });

        public void Dispose()
        {
        }
    }

    private sealed class Batch(ImmutableSortedSet<Entry>.Builder entries, Action<ImmutableSortedSet<Entry>> commit) : IEntryBatch
    {
        public void Clear() => entries.Clear();

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Delete(key);
            entries.Add(new Entry(key.ToArray(), value.ToArray()));
        }

        public void Delete(ReadOnlySpan<byte> key) => entries.Remove(new Entry(key.ToArray(), []));

        public void Commit() => commit(entries.ToImmutable());

        public void Dispose()
        {
        }
    }

    private sealed class Cursor(ImmutableSortedSet<Entry> entries, CancellationToken cancellation) : EntryCursor
    {
        private int _index;
        private Entry? _entry;
        private byte[]? _limit;

        // Null unless the cursor moves down.
        private byte[]? _lowest;

        public override bool IsValid => _entry is not null;

        public override ReadOnlySpan<byte> Key => _entry!.Key;

        public override ReadOnlySpan<byte> Value => _entry!.Value;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
        {
            _limit = limit;
            _lowest = null;
            MoveTo(CountBelow(entries, key));
        }

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            _limit = null;
            _lowest = lowest;
            MoveTo(CountBelow(entries, key) - 1);
        }

        public override void Next() => MoveTo(_lowest is null ? _index + 1 : _index - 1);

        public override void Dispose()
        {
        }

        private void MoveTo(int index)
        {
            cancellation.ThrowIfCancellationRequested();
            _index = index;
            _entry = index >= 0 && index < entries.Count ? entries[index] : null;
            if (_limit is not null && IsValid && Key.SequenceCompareTo(_limit) >= 0)
                _entry = null;
            if (_lowest is not null && IsValid && Key.SequenceCompareTo(_lowest) < 0)
                _entry = null;
        }
    }
}
