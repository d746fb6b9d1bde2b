using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>The request ids that a client generates with 2,000 commands in flight.</summary>
internal sealed class BusyClientIds
{
    private readonly Queue<byte[]> _free = new(Enumerable.Range(0, 2_000).Select(_ => SlotId.New(HostRuntime.Default)));

    public byte[] Next()
    {
        var id = _free.Dequeue();
        _free.Enqueue(SlotId.After(id)!);
        return id;
    }
}
