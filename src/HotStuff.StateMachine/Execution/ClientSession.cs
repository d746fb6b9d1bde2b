using System.Runtime.InteropServices;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>One client's executed sequence numbers and retained results.</summary>
internal sealed class ClientSession
{
    // Disjoint and sorted by sequence number. Entries before _first are removed.
    private List<LinkedListNode<KeptResults>>? _kept;
    private int _first;

    public ClientSession(ClientId client, SequenceWindow window)
    {
        Client = client;
        Window = window;
        Activity = new LinkedListNode<ClientSession>(this);
    }

    public ClientId Client { get; }

    public SequenceWindow Window { get; }

    /// <summary>Null until the client presents a grant.</summary>
    public ClientGrant? Grant { get; set; }

    /// <summary>Node in the table's LRU list.</summary>
    public LinkedListNode<ClientSession> Activity { get; }

    /// <summary>Null unless the chain has separate authorities.</summary>
    public AuthorityShares.Share? Share { get; set; }

    /// <summary>Node in the share's LRU list.</summary>
    public LinkedListNode<ClientSession> ActivityInShare => field ??= new LinkedListNode<ClientSession>(this);

    public ReadOnlySpan<LinkedListNode<KeptResults>> Kept => CollectionsMarshal.AsSpan(_kept)[_first..];

    public BatchResults? Find(long sequence)
    {
        var index = CountUpTo(sequence) - 1;
        return index >= 0 && Kept[index].Value.Results is var results && sequence <= results.LastSequence ? results : null;
    }

    /// <summary>Whether no retained results overlap these.</summary>
    public bool HasCapacityFor(BatchResults results) =>
        Find(results.FirstSequence) is null && CountUpTo(results.FirstSequence) == CountUpTo(results.LastSequence);

    public void Keep(LinkedListNode<KeptResults> node)
    {
        Share?.Keep(node);
        _kept ??= new List<LinkedListNode<KeptResults>>(1);
        _kept.Insert(_first + CountUpTo(node.Value.Results.FirstSequence), node);
    }

    public void Forget(LinkedListNode<KeptResults> node)
    {
        Share?.Forget(node);
        var index = CountUpTo(node.Value.Results.FirstSequence) - 1;
        if (index > 0)
        {
            _kept!.RemoveAt(_first + index);
            return;
        }

        // The common case takes constant time: the lowest sequence numbers are evicted first. The list is compacted when half empty.
        _kept![_first++] = null!;
        if (_first == _kept.Count)
        {
            _kept = null;
            _first = 0;
        }
        else if (_first > 16 && _first > _kept.Count / 2)
        {
            _kept.RemoveRange(0, _first);
            _first = 0;
        }
    }

    // Counts retained batches that start at or below the sequence number.
    private int CountUpTo(long sequence)
    {
        var kept = Kept;
        if (kept.IsEmpty || kept[^1].Value.Results.FirstSequence <= sequence)
            return kept.Length;

        var low = 0;
        var high = kept.Length - 1;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (kept[middle].Value.Results.FirstSequence <= sequence)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}

/// <summary>Results in the client table, with their owner.</summary>
internal readonly record struct KeptResults(ClientSession Owner, BatchResults Results)
{
    // Accounts for the objects of a result buffer.
    private const int Overhead = 256;

    /// <summary>Higher for results that were kept later. Only the order is the same on all replicas, not the value.</summary>
    public long Order { get; init; }

    public int Bytes => Results.Encoded.Length + Overhead;
}
