using System.Collections;

namespace HotStuff.StateStore;

/// <summary>A set of the ids of an <see cref="EntryTable"/>, with one bit for each.</summary>
internal sealed class IdSet
{
    private readonly BitArray _bits = new(0);

    public bool Contains(int id) => id < _bits.Length && _bits[id];

    /// <summary>Returns false if the id is in the set already.</summary>
    public bool Add(int id)
    {
        if (Contains(id))
            return false;
        if (id >= _bits.Length)
            _bits.Length = int.CreateSaturating(2L * (id + 1));
        _bits[id] = true;
        return true;
    }

    /// <summary>Returns false if the id is not in the set.</summary>
    public bool Remove(int id)
    {
        if (!Contains(id))
            return false;
        _bits[id] = false;
        return true;
    }
}
