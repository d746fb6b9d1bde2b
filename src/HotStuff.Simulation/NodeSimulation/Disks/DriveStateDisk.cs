using HotStuff.StateMachine;
using HotStuff.StateStore;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Stands in for the RocksDB databases of a state. Copies share their files, so a copy of a damaged database is damaged too.
/// </summary>
internal sealed class DriveStateDisk(Drive drive, SimulatedProcess process) : IStateDisk
{
    public IReadOnlyList<string> Names => drive.State.Names;

    public bool IsSuspect
    {
        get => drive.State.IsSuspect;
        set => Writable().IsSuspect = value;
    }

    public IEntryDatabase Open(string name) => new Database(this, drive, name, Writable().Open(name));

    public IEntryDatabase OpenToRead(string name) => drive.State.Has(name)
        ? new Database(this, drive, name, drive.State.OpenToRead(name))
        : throw new Storage.StoreException($"state/{name} does not exist");

    public void Rename(string name, string newName)
    {
        Writable().Rename(name, newName);
        if (drive.DamagedDatabases.Remove(name))
            drive.DamagedDatabases.Add(newName);
    }

    public void Delete(string name)
    {
        if (!drive.State.Has(name))
            return;
        Writable().Delete(name);
        drive.DamagedDatabases.Remove(name);
    }

    private MemoryDisk Writable()
    {
        drive.Access(process, isWrite: true);
        return drive.State;
    }

    private sealed class Database(DriveStateDisk disk, Drive drive, string ownName, IEntryDatabase inner) : IEntryDatabase
    {
        private bool _isClosed;

        public long Count => Readable().Count;

        public long Bytes => inner.Bytes;

        public double Backlog => drive.Backlog;

        public IDatabaseNotes Notes => inner.Notes;

        public long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) => inner.BytesBetween(first, last);

        public int Read(ReadOnlySpan<byte> key, ref byte[] buffer) => Readable().Read(key, ref buffer);

        public byte[]? ReadProgress() => Readable().ReadProgress();

        public EntryCursor OpenCursor() => OpenPass(CancellationToken.None);

        public EntryCursor OpenPass(CancellationToken cancellation) => new Cursor(this, inner.OpenPass(cancellation));

        public IEntryBatch Begin(IEnumerable<ReadOnlyMemory<byte>> progress)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            disk.Writable();
            return inner.Begin(progress);
        }

        public void Link(string name)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            disk.Writable();
            inner.Link(name);
            if (drive.DamagedDatabases.Contains(ownName))
                drive.DamagedDatabases.Add(name);
        }

        public void Dispose() => _isClosed = true;

        // RocksDB would crash the process on a use after the close.
        private IEntryDatabase Readable() =>
            _isClosed ? throw new ObjectDisposedException(ownName)
            : drive.DamagedDatabases.Contains(ownName) ? throw drive.Fail($"state/{ownName} fails its checksum", isDamagedState: true)
            : inner;

        /// <summary>Like RocksDB's, a cursor reads nothing until it moves.</summary>
        private sealed class Cursor(Database database, EntryCursor cursor) : EntryCursor
        {
            public override bool IsValid => cursor.IsValid;

            public override ReadOnlySpan<byte> Key => cursor.Key;

            public override ReadOnlySpan<byte> Value => cursor.Value;

            public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
            {
                database.Readable();
                cursor.Seek(key, limit);
            }

            public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
            {
                database.Readable();
                cursor.SeekDown(key, lowest);
            }

            public override void Next()
            {
                database.Readable();
                cursor.Next();
            }

            public override void Dispose() => cursor.Dispose();
        }
    }
}
