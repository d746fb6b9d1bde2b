using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// One block's part of a walk over the rows of some tables. The position is stored in the state, so the walk continues from any snapshot.
/// The sizes are part of typed format 3.
/// </summary>
internal sealed class RowWalk
{
    /// <summary>The rows that a block visits, as a sum of <see cref="WeightOf"/>.</summary>
    public const int StepBytes = 4 * 1024 * 1024;

    // Visiting a row takes about as long as parsing this many more bytes.
    private const int RowBytes = 512;

    // The same for writing an entry of an index.
    private const int EntryBytes = 64;

    private readonly MachineState _state;
    private long _height;
    private long _budget;
    private int _pass;
    private byte[] _next;

    public RowWalk(MachineState state)
    {
        _state = state;
        if (!state.Store.Entries.TryGet(Key, out var stored))
        {
            (_height, _next) = (-1, []);
            return;
        }

        var from = new CanonicalReader(stored);
        (_height, _budget, _pass) = (from.Int64(), from.Int64(), from.Int32());
        _next = from.Take(from.Remaining).ToArray();
    }

    private static ReadOnlySpan<byte> Key => [0, (byte)OwnEntry.Walk];

    public static long WeightOf(byte[] key, byte[]? row) => row is null ? 0 : RowBytes + key.Length + row.Length;

    /// <summary>An index with several keys can write far more than the row's size, so its entries count too.</summary>
    public static long WeightOfEntry(byte[] entry) => EntryBytes + entry.Length;

    /// <summary>False if the block has had its step. With null for the bytes, the step has no limit.</summary>
    public bool TryStartStep(Height height, int? bytes)
    {
        if (height.Number == _height)
            return false;
        (_height, _budget) = (height.Number, _budget + bytes ?? long.MaxValue);
        return true;
    }

    /// <summary>Adds what the tables have grown by to the next step, so that no client can keep the walk from ending.</summary>
    public void Extend(long bytes)
    {
        _budget += bytes;
        Save();
    }

    /// <summary>Visits the next rows. Returns true after the last pass, when the rest of the step is available for other passes.</summary>
    public bool TryFinish(IReadOnlyList<TableMigration> passes)
    {
        for (; _pass < passes.Count; (_pass, _next) = (_pass + 1, []))
        {
            var table = passes[_pass].Table;
            foreach (var (key, row) in _state.Tables.Scan([.. table.Prefix, .. _next], table.CountKey))
            {
                if (_budget <= 0)
                {
                    (_budget, _next) = (0, key[table.Prefix.Length..]);
                    Save();
                    return false;
                }

                var indexed = _state.IndexedWeight;
                passes[_pass].Visit(key, row);
                _budget -= WeightOf(key, row) + (_state.IndexedWeight - indexed);
            }
        }

        _pass = 0;
        if (_state.Tables.Contains(Key))
            _state.Tables.Delete(Key);
        return true;
    }

    private void Save()
    {
        var bytes = new byte[8 + 8 + 4 + _next.Length];
        var writer = new CanonicalWriter(bytes);
        writer.Int64(_height);
        writer.Int64(_budget);
        writer.Int32(_pass);
        writer.Bytes(_next);
        _state.Tables.Put(Key, bytes);
    }
}
