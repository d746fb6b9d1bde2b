using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Reads the change feed of a <see cref="KeyValueStore"/> for the keys with a prefix. f+1 replicas agree on each change.</summary>
internal sealed class KeyValueWatch(IHotStuffClient client, byte[] prefix, WatchPosition after)
{
    // Restarted replicas may respond first although f+1 others have the changes.
    private const int MaxAttempts = 20;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly ChainPoller _poller = new(client) { Topic = ChangesQuery.TopicOf(prefix) };

    // The history that the place belongs to. A position that names none may be from the chain's first history.
    private long _history;
    private ChangedBlock _last = after.History == 0 ? default : new ChangedBlock(after.Place.Height, after.History);
    private bool _hasMore;
    private bool _mayBeAhead;

    /// <summary>Starts after a height of the chain's current history.</summary>
    public KeyValueWatch(IHotStuffClient client, byte[] prefix, Height after)
        : this(client, prefix, new WatchPosition(ChangePlace.EndOf(after), History: 0)) => _history = client.History;

    /// <summary>The position up to which all changes have been returned.</summary>
    public ChangePlace Place { get; private set; } = after.Place;

    /// <summary>A height that includes all commands that were answered before the call.</summary>
    public static async Task<Height> NowAsync(IHotStuffClient client, byte[] prefix, CancellationToken cancellation)
    {
        var nothing = KeyValueCommand.ScanPrefix(prefix, limit: 0);
        await client.ReadAsync(nothing, cancellation);
        return (await client.QueryAsync(nothing, cancellation)).Height;
    }

    /// <summary>The changes of the next blocks, possibly none; null if the replicas no longer have them.</summary>
    /// <exception cref="HotStuffClientException">The replicas have no change feed, or deny access to it.</exception>
    /// <exception cref="OtherHistoryException">The chain does not contain what the watch has seen.</exception>
    public async Task<IReadOnlyList<KeyValueChange>?> NextAsync(CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var answer = await AskAsync(cancellation);
            if (answer.Span is [KeyValueChanges.OtherHistory])
                throw new OtherHistoryException($"the chain has other changes up to height {Place.Height}");
            if (KeyValueChanges.TryReadPage(answer.Span) is { } page)
            {
                RequireSameHistory();
                // The poller starts at the genesis height, also after an outage.
                _mayBeAhead = (_mayBeAhead || _poller.UpTo == Height.Genesis) && _poller.Reached?.Number < Place.Height;
                if (_mayBeAhead)
                    await RequireReachedAsync(cancellation);
                Advance(page);
                return page.Changes;
            }

            if (answer.Span is not [KeyValueChanges.Gone])
                throw new HotStuffClientException(ClientFailure.WrongVersion, "the replicas do not run the key-value store");
            if (attempt == MaxAttempts)
                return null;
            _hasMore = true;
            await Task.Delay(RetryPause, ClientCapabilities.Of(client).Runtime.Time, cancellation);
        }
    }

    private async Task<ReadOnlyMemory<byte>> AskAsync(CancellationToken cancellation)
    {
        byte[] Query(Height upTo) => new ChangesQuery(prefix, Place, upTo.Number, _last).Write();

        // A pushed page would repeat changes that the watch has, and its history would not be checked.
        var isAhead = Place.Height > _poller.UpTo.Number;
        var answer = await _poller.NextAsync(Query, _hasMore, cancellation);
        return isAhead && _poller.IsPushed ? await _poller.NextAsync(Query, hasMore: true, cancellation) : answer;
    }

    private void Advance(ChangesPage page)
    {
        var reached = page.Reached ?? ChangePlace.EndOf(_poller.UpTo);
        _last = page.Last;
        Place = reached.IsAfter(Place) ? reached : Place;
        _hasMore = page.Reached is not null;
    }

    /// <summary>
    /// The replicas check the history only once the watch knows a block. Until then, any salvage may have given its height to another
    /// block: a handover shows neither the height that was kept nor how far the lost history went.
    /// </summary>
    private void RequireSameHistory()
    {
        var history = client.History;
        if (_last.History == 0 && Place.Height > 0 && history != _history)
            throw new OtherHistoryException($"after a restore or salvage, height {Place.Height} does not identify a block");
        _history = history;
    }

    /// <summary>Throws if the chain is below the watch, which would otherwise skip all changes up to its place.</summary>
    private async Task RequireReachedAsync(CancellationToken cancellation)
    {
        try
        {
            // The replicas that responded may only be behind. Those that have executed a new command are not.
            var now = await NowAsync(client, prefix, cancellation);
            var sessions = ClientCapabilities.Of(client).Sessions;
            if (now.Number < Place.Height && !await sessions.MayHaveReachedAsync(client, Place.Height, cancellation))
                throw new OtherHistoryException($"the chain is at height {now.Number}, and has not reached {Place.Height}");
            _mayBeAhead = false;
        }
        catch (HotStuffClientException failure) when (failure.Reason is ClientFailure.TimedOut or ClientFailure.NoQuorumReachable)
        {
            // The next page repeats the check.
        }
    }
}
