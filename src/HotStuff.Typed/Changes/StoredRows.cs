using System.Collections;

namespace HotStuff.Typed;

/// <summary>
/// The rows of a change with <see cref="RowParts"/>, on a replica. A <see cref="ChangeFilter"/> is asked again for each part that a
/// subscriber requests, so only the parts that it looks at are read.
/// </summary>
internal sealed class StoredRows(EntryStore store, long change, int parts) : IReadOnlyList<RowChange>
{
    private readonly List<RowChange> _rows = [];
    private int _nextPart;

    public int Count => ReadUpTo(int.MaxValue).Count;

    public RowChange this[int index] => ReadUpTo(index)[index];

    public IEnumerator<RowChange> GetEnumerator()
    {
        for (var index = 0; index < ReadUpTo(index).Count; index++)
            yield return _rows[index];
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private List<RowChange> ReadUpTo(int index)
    {
        while (_rows.Count <= index && _nextPart < parts)
            _rows.AddRange(RowParts.RowsIn(RowParts.Read(store, change, _nextPart++)));
        return _rows;
    }
}
