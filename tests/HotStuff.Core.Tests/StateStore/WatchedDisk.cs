using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>A disk that reports each change before it happens, and each read, so a test can count them or make them fail.</summary>
internal sealed class WatchedDisk(IStateDisk disk) : IStateDisk
{
    public Action Changes { get; set; } = () => { };

    /// <summary>Called with the name of the database on each read.</summary>
    public Action<string> Reads { get; set; } = _ => { };

    /// <summary>Overrides the backlog of all databases.</summary>
    public double? Backlog { get; set; }

    public IReadOnlyList<string> Names => disk.Names;

    public bool IsSuspect
    {
        get => disk.IsSuspect;
        set => Change(() => disk.IsSuspect = value);
    }

    public IEntryDatabase Open(string name)
    {
        Changes();
        return new Database(this, name, disk.Open(name));
    }

    public IEntryDatabase OpenToRead(string name) => new Database(this, name, disk.OpenToRead(name));

    public void Rename(string name, string newName) => Change(() => disk.Rename(name, newName));

    public void Delete(string name) => Change(() => disk.Delete(name));

    private void Change(Action change)
    {
        Changes();
        change();
    }

    private sealed class Database(WatchedDisk disk, string ownName, IEntryDatabase database) : IEntryDatabase
    {
        public long Count => database.Count;

        public long Bytes => database.Bytes;

        public double Backlog => disk.Backlog ?? database.Backlog;

        public IDatabaseNotes Notes => database.Notes;

        public long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) => database.BytesBetween(first, last);

        public int Read(ReadOnlySpan<byte> key, ref byte[] buffer)
        {
            disk.Reads(ownName);
            return database.Read(key, ref buffer);
        }

        public byte[]? ReadProgress() => database.ReadProgress();

        public EntryCursor OpenCursor() => new Cursor(database.OpenCursor(), () => disk.Reads(ownName));

        public EntryCursor OpenPass(CancellationToken cancellation) =>
            new Cursor(database.OpenPass(cancellation), () => disk.Reads(ownName));

        public IEntryBatch Begin(IEnumerable<ReadOnlyMemory<byte>> progress) => new Batch(disk, database.Begin(progress));

        public void Link(string name) => disk.Change(() => database.Link(name));

        public void Dispose() => database.Dispose();
    }

    private sealed class Batch(WatchedDisk disk, IEntryBatch batch) : IEntryBatch
    {
        public void Clear() => batch.Clear();

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => batch.Put(key, value);

        public void Delete(ReadOnlySpan<byte> key) => batch.Delete(key);

        public void Commit() => disk.Change(batch.Commit);

        public void Dispose() => batch.Dispose();
    }

    private sealed class Cursor(EntryCursor cursor, Action read) : EntryCursor
    {
        public override bool IsValid => cursor.IsValid;

        public override ReadOnlySpan<byte> Key => cursor.Key;

        public override ReadOnlySpan<byte> Value => cursor.Value;

        public override long Skipped => cursor.Skipped;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
        {
            read();
            cursor.Seek(key, limit);
        }

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            read();
            cursor.SeekDown(key, lowest);
        }

        public override void Next()
        {
            read();
            cursor.Next();
        }

        public override void Dispose() => cursor.Dispose();
    }
}
