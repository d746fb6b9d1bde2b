using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Buffers a snapshot for stores without streaming writes.</summary>
internal sealed class BufferedSnapshotWriter(ISnapshotStore store, Block block, int chunkBytes) : ISnapshotWriter
{
    private readonly ArrayBufferWriter<byte> _contents = new();

    public long Size => _contents.WrittenCount;

    public void Write(ReadOnlySequence<byte> bytes)
    {
        foreach (var memory in bytes)
            _contents.Write(memory.Span);
    }

    public StoredSnapshot Complete()
    {
        var contents = new ReadOnlySequence<byte>(_contents.WrittenMemory);
        return store.Write(SnapshotManifest.Of(block, contents, chunkBytes), contents);
    }

    public void Dispose()
    {
    }
}
