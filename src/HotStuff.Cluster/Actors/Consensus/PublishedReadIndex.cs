using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The replica's <see cref="ReadIndex"/>. The consensus actor writes it; any thread may read it.</summary>
internal sealed class PublishedReadIndex
{
    private volatile StrongBox<ReadIndex?> _index = new();

    public ReadIndex? Value
    {
        get => _index.Value;
        set
        {
            if (value != _index.Value)
                _index = new StrongBox<ReadIndex?>(value);
        }
    }
}
