namespace HotStuff.Consensus;

/// <summary>Learns from the committed blocks which clients submit again as soon as they have their results.</summary>
/// <remarks>
/// It counts in blocks, so that it follows the pace of the other clients on any machine. It remembers only the clients of the last few
/// blocks, and ignores blocks with more than <paramref name="maxBatches"/> batches.
/// </remarks>
internal sealed class PromptClients(int maxBatches)
{
    /// <summary>Two blocks commit a batch. The others leave time for the results and the next batch to travel.</summary>
    private const int MaxBlocksToReturn = 5;

    /// <summary>One burst may be split over a few blocks, which looks like returning.</summary>
    private const int MinReturns = 3;

    private readonly Dictionary<ClientId, (long Height, int Returns)> _recent = [];
    private long _height;

    public bool Contains(ClientId client) => _recent.GetValueOrDefault(client).Returns >= MinReturns;

    /// <summary>Notes the last committed block, unless it is known already.</summary>
    public void Note(Block committed)
    {
        if (committed.Height.Number == _height)
            return;
        _height = committed.Height.Number;
        foreach (var (client, last) in _recent)
        {
            if (_height - last.Height > MaxBlocksToReturn)
                _recent.Remove(client);
        }

        if (committed.Batches.Count > maxBatches)
            return;
        foreach (var batch in committed.Batches)
        {
            if (!_recent.TryGetValue(batch.Client, out var last))
                _recent[batch.Client] = (_height, 0);
            else if (last.Height != _height)
                _recent[batch.Client] = (_height, Math.Min(last.Returns + 1, MinReturns));
        }
    }
}
