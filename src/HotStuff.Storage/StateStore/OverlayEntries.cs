using System.Runtime.ExceptionServices;

namespace HotStuff.StateStore;

/// <summary>The entries of a database, overlaid with the changes not yet written to it. Used on the executor's thread.</summary>
/// <param name="database">The entries as of the last write batch.</param>
/// <param name="failed">Receives the exception of a failed read.</param>
internal sealed class OverlayEntries(IEntryDatabase database, Action<Exception> failed) : IStoredEntries
{
    private const int ManyMisses = 256;

    // Overlays handed to the writer, oldest first.
    private readonly List<Overlay> _frozen = [];

    // Ranges in which the database has only tombstones, apart from keys that are also in an overlay.
    private readonly EmptyRanges _deleted = new();
    private readonly RecentReads _recent = new(database);
    private Overlay _open = new();
    private KeyFilter? _filter;
    private long _cursorReads;
    private ExceptionDispatchInfo? _failure;

    public IEntryDatabase Database => database;

    public long Count => OpenPass().CountAll();

    public long ChangedBytes => _open.Changes.Bytes;

    public long Reads => _recent.Loaded + _cursorReads;

    /// <summary>Whether all recent reads of the database were of absent keys, as when commands only insert.</summary>
    public bool FindsNothing => _recent.MissesInARow >= ManyMisses;

    /// <summary>The entries' size before compression. For a small state, it is an upper bound.</summary>
    public long Bytes => ChangedBytes + _frozen.Sum(overlay => overlay.Changes.Bytes) + database.Bytes;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = [];
        for (var i = _frozen.Count; i >= 0; i--)
        {
            var overlay = i == _frozen.Count ? _open : _frozen[i];
            if (!overlay.Changes.TryFind(key, out var change))
                continue;
            value = change.Value;
            return !change.IsRemoval;
        }

        try
        {
            return _recent.TryGet(key, _filter, out value);
        }
        catch (Exception exception)
        {
            Fail(exception);
            throw;
        }
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _filter?.Add(key);
        _open.Changes.Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key) => _open.Changes.PutRemoval(key);

    public EntryCursor OpenCursor() => Overlaid(new WatchedCursor(database.OpenCursor(), this, countsEntries: false));

    // A pass takes the place of one lookup per command. Counting its entries keeps the replay short on a chain that reads nothing else.
    public EntryCursor OpenPass() => Overlaid(new WatchedCursor(database.OpenPass(CancellationToken.None), this, countsEntries: true));

    /// <summary>From now on, lookups of absent keys build a <see cref="KeyFilter"/>, with memory from the disk's cache.</summary>
    public void UseFilter(IStateDisk disk) => _filter ??= new KeyFilter(database, Overlays(), disk.TryReserveCache);

    public void ThrowIfFailed() => _failure?.Throw();

    public IFrozenChanges Freeze()
    {
        _frozen.Add(_open);
        _open = new Overlay();
        (_recent.Loaded, _cursorReads) = (0, 0);
        return _frozen[^1];
    }

    public void DropWritten()
    {
        while (_frozen is [{ IsWritten: true } written, ..])
        {
            _deleted.Exclude(written.Changes);
            _recent.Clear();
            _open.Changes.TakeMemoryOf(written.Changes);
            _frozen.RemoveAt(0);
        }
    }

    private EntryCursor Overlaid(EntryCursor written)
    {
        EntryCursor cursor = new SkippingCursor(written, _deleted, overlay: null);
        foreach (var overlay in _frozen)
            cursor = overlay.OpenCursorOver(cursor);
        return _open.OpenCursorOver(cursor);
    }

    private IEnumerable<EntryTable> Overlays()
    {
        foreach (var overlay in _frozen)
            yield return overlay.Changes;
        yield return _open.Changes;
    }

    private void Fail(Exception exception)
    {
        _failure ??= ExceptionDispatchInfo.Capture(exception);
        failed(exception);
    }

    private sealed class WatchedCursor(EntryCursor cursor, OverlayEntries owner, bool countsEntries) : EntryCursor
    {
        private enum Step
        {
            Seek,
            SeekDown,
            Next,
        }

        public override bool IsValid => cursor.IsValid;

        public override ReadOnlySpan<byte> Key => cursor.Key;

        public override ReadOnlySpan<byte> Value => cursor.Value;

        public override long Skipped => cursor.Skipped;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null) => Move(Step.Seek, key, limit);

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest) => Move(Step.SeekDown, key, lowest);

        public override void Next() => Move(Step.Next, [], bound: null);

        public override void Dispose()
        {
            owner._recent.Scanning = null;
            cursor.Dispose();
        }

        private void Move(Step step, ReadOnlySpan<byte> key, byte[]? bound)
        {
            owner._cursorReads += step != Step.Next || countsEntries ? 1 : 0;
            try
            {
                if (step == Step.Seek)
                    cursor.Seek(key, bound);
                else if (step == Step.SeekDown)
                    cursor.SeekDown(key, bound!);
                else
                    cursor.Next();
                owner._recent.Scanning = cursor;
            }
            catch (Exception exception)
            {
                owner._recent.Scanning = null;
                owner.Fail(exception);
                throw;
            }
        }
    }
}

/// <summary>The changes of one write batch. Commands modify them only until the overlay is frozen.</summary>
internal sealed class Overlay : IFrozenChanges
{
    private readonly EmptyRanges _hidden = new();
    private volatile bool _isWritten;

    public EntryTable Changes { get; } = new();

    public bool IsWritten => _isWritten;

    /// <summary>Applies the changes to a cursor over the earlier state. Only the executor's thread may call it.</summary>
    public EntryCursor OpenCursorOver(EntryCursor below) => Changes.OpenCursorOver(below, _hidden);

    public void WriteTo(IEntryBatch batch)
    {
        using var change = Changes.OpenCursor();
        for (change.Seek([]); change.IsValid; change.Next())
        {
            if (change.IsRemoval)
                batch.Delete(change.Key);
            else
                batch.Put(change.Key, change.Value);
        }

        batch.Commit();
        _isWritten = true;
    }
}
