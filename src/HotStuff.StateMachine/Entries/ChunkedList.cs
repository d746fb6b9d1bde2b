namespace HotStuff.StateMachine;

/// <summary>
/// A list of numbers that grows without copying more than one chunk. The garbage collector neither scans nor moves full chunks.
/// </summary>
internal sealed class ChunkedList<T>
    where T : unmanaged
{
    private const int ChunkBits = 15;
    private const int ChunkLength = 1 << ChunkBits;

    private T[][] _chunks = [new T[2]];

    public int Count { get; private set; }

    public ref T this[int index] => ref _chunks[index >> ChunkBits][index & (ChunkLength - 1)];

    /// <summary>Appends a default item and returns its index.</summary>
    public int Add()
    {
        var (chunk, offset) = (Count >> ChunkBits, Count & (ChunkLength - 1));
        if (chunk == _chunks.Length)
            Array.Resize(ref _chunks, 2 * chunk);
        if (chunk > 0 && offset == 0)
            _chunks[chunk] = GC.AllocateArray<T>(ChunkLength, pinned: true);
        else if (offset == _chunks[chunk].Length)
            Array.Resize(ref _chunks[chunk], 2 * offset);
        return checked(Count++);
    }
}
