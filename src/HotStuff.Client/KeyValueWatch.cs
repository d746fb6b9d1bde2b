using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Reads the change feed of a <see cref="KeyValueStore"/> for the keys with a prefix. f+1 replicas agree on each change.</summary>
internal sealed class KeyValueWatch(IHotStuffClient client, byte[] prefix, Height after)
{
    // Retry limit. Restarted replicas, and those of data format 1 or 2, may respond first although f+1 others have the changes.
    private const int MaxRefusals = 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ChainPoller _poller = new(client);
    private bool _hasMore;
    private bool _hasBegun;

    /// <summary>The position up to which all changes have been returned.</summary>
    public ChangePlace Place { get; private set; } = ChangePlace.EndOf(after);

    /// <summary>A height that includes all commands that were answered before the call.</summary>
    public static async Task<Height> NowAsync(IHotStuffClient client, byte[] prefix, CancellationToken cancellation)
    {
        var nothing = KeyValueCommand.ScanPrefix(prefix, limit: 0);
        await client.ReadAsync(nothing, cancellation);
        return (await client.QueryAsync(nothing, cancellation)).Height;
    }

    /// <summary>The changes of the next blocks, possibly none; null if the replicas no longer have them.</summary>
    /// <exception cref="HotStuffClientException">The replicas have no change feed, or deny access to it.</exception>
    public async Task<IReadOnlyList<KeyValueChange>?> NextAsync(CancellationToken cancellation)
    {
        for (var (refusals, isGone) = (1, false); ; refusals++)
        {
            var answer = await _poller.NextAsync(upTo => new ChangesQuery(prefix, Place, upTo.Number).Write(), _hasMore, cancellation);
            if (KeyValueChanges.TryReadPage(answer.Span) is { } page)
            {
                var reached = page.Reached ?? ChangePlace.EndOf(_poller.UpTo);
                (Place, _hasMore) = (reached.IsAfter(Place) ? reached : Place, page.Reached is not null);
                _hasBegun = true;
                return page.Changes;
            }

            isGone |= answer.Span is [KeyValueChanges.Gone];
            // During an upgrade, the replicas that have the change feed may be unavailable for a while.
            if (refusals >= MaxRefusals && (isGone || !_hasBegun))
            {
                return isGone ? null : throw new HotStuffClientException(
                    ClientFailure.WrongVersion,
                    "the replicas have no change feed: they do not run the key-value store, "
                    + "or run a version older than format 3 (see docs/compatibility.md)");
            }

            _hasMore = true;
            await Task.Delay(Pause, cancellation);
        }
    }
}
