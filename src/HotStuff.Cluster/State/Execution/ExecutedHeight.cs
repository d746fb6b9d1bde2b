using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The height of the last executed block. The executor writes it; any thread may read it.</summary>
internal sealed class ExecutedHeight
{
    private long _number;

    public Height Value
    {
        get => new(Volatile.Read(ref _number));
        set => Volatile.Write(ref _number, value.Number);
    }
}
