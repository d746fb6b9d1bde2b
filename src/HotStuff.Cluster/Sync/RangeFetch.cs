using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Fetches committed blocks by height from several peers at once. Each reply has a certificate for its last block, so a liar can neither
/// fill the store nor delay other ranges. The later descent through the store checks that the ranges connect.
/// </summary>
internal sealed class RangeFetch
{
    // A gap is worth a range fetch from so many blocks on, or from so many answers on.
    private const int LeastBlocks = 256;
    private const int LeastAnswers = 16;

    // Blocks per request: few enough to use all peers, yet many, because BlockServerActor limits the rate of replies.
    private const int SmallestPart = 64;
    private const int LargestPart = 512;
    private const int Parts = 8;

    // Consecutive failures before falling back to fetching by hash.
    private const int MostFailures = 8;

    private readonly Queue<Range> _todo = [];
    private int _underWay;
    private int _failures;

    private RangeFetch(Height first, Height last, int blocksInAnswer, IEnumerable<Height> stored)
    {
        var part = Math.Clamp((last.Number - first.Number + 1) / Parts, Math.Min(SmallestPart, blocksInAnswer), LargestPart);
        foreach (var end in stored.Where(height => height >= first && height <= last).ToList().Append(last.Next))
        {
            for (var next = first; next < end; next = new Height(next.Number + part))
                _todo.Enqueue(new Range(next, (int)Math.Min(part, end.Number - next.Number)));
            first = end.Next;
        }
    }

    public bool IsOver => _underWay == 0 && (_todo.Count == 0 || _failures >= MostFailures);

    /// <summary>Null if the gap is small or unknown.</summary>
    public static RangeFetch? TryBegin(BlockFetch fetch, int answerBytes)
    {
        var blocksInAnswer = Math.Clamp(answerBytes / fetch.LargestBytes, 1, LeastBlocks);
        return fetch.Gap is var (first, last) && last.Number - first.Number >= Math.Min(LeastBlocks, LeastAnswers * blocksInAnswer)
            ? new RangeFetch(first, last, blocksInAnswer, fetch.Stored)
            : null;
    }

    public Range? Next(int most)
    {
        if (_underWay >= most || _failures >= MostFailures || !_todo.TryDequeue(out var range))
            return null;
        _underWay++;
        return range;
    }

    /// <summary>Records that a range's lowest blocks arrived, and requeues the rest.</summary>
    public void Got(Range range, int blocks)
    {
        _underWay--;
        _failures = 0;
        if (blocks < range.Count)
            _todo.Enqueue(new Range(new Height(range.First.Number + blocks), range.Count - blocks));
    }

    public void Failed(Range range)
    {
        _underWay--;
        _failures++;
        _todo.Enqueue(range);
    }

    /// <summary>Blocks from a height on.</summary>
    public sealed record Range(Height First, int Count);
}
