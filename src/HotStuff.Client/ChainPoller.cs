using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>
/// Repeats a query as the chain grows. The query names the highest block that it covers, so all replicas that have executed that block give
/// the same response. Replicas hold a query for the next block until they have executed it.
/// </summary>
public sealed class ChainPoller(IHotStuffClient client)
{
    // A faulty replica among the f+1 can report the lowest allowed height, and so limit the reader to one block per query. After this many
    // single steps, the reader also requests the replicas' status.
    private const int MaxSingleSteps = 32;

    // Long enough for a distant client.
    private static readonly TimeSpan StatusBound = TimeSpan.FromSeconds(2);
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    private int _singleSteps;
    private Task<Height>? _status;
    private Subscription? _subscription;
    private long? _subscribedAt;

    /// <summary>The height of the last query.</summary>
    public Height UpTo { get; private set; }

    /// <summary>A height that an honest replica has reached; null at first and after a failure.</summary>
    public Height? Reached { get; private set; }

    /// <summary>The topic whose pages replicas push between queries; null to use only queries.</summary>
    internal byte[]? Topic { get; init; }

    /// <summary>Whether the last response is a pushed page, which starts after the previous <see cref="UpTo"/>.</summary>
    internal bool IsPushed { get; private set; }

    /// <summary>
    /// Queries later blocks, or the same ones if <paramref name="hasMore"/>. It keeps retrying while the chain is unavailable or idle.
    /// </summary>
    public async Task<ReadOnlyMemory<byte>> NextAsync(Func<Height, byte[]> query, bool hasMore, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        var isRenewal = false;
        if (!hasMore && _subscription is { } subscription)
        {
            if (await subscription.NextAsync(cancellation) is { } pushed)
            {
                ClientCapabilities.Of(client).Runtime.Reached(RarePath.PagePushed);
                (UpTo, Reached, IsPushed) = (pushed.Height, Reached > pushed.Height ? Reached : pushed.Height, true);
                return pushed.Result;
            }

            // Unless all replicas took part, only a query for the next block is certain to reach one that has it.
            (_subscription, isRenewal) = (null, subscription.IsComplete);
        }

        IsPushed = false;
        for (var pause = Retries.First; ; pause = Retries.After(pause))
        {
            try
            {
                UpTo = Reached is not { } reached ? Height.Genesis : hasMore ? UpTo : isRenewal ? reached : await NextHeightAsync(reached);
                // Subscribe first, so that the query checks the history of the replicas that push.
                if (Reached is not null && !hasMore)
                    Subscribe(isRenewal);
                // Check the height of the response. On chains with unsigned commands, replicas may respond from below the requested height.
                if (await client.QueryAsync(query(UpTo), UpTo, cancellation) is var answer && answer.Height >= UpTo)
                {
                    Reached = answer.Height;
                    return answer.Result;
                }
            }
            catch (HotStuffClientException failure) when (failure.Reason is ClientFailure.TimedOut or ClientFailure.NoQuorumReachable
                or ClientFailure.Overloaded or ClientFailure.ReplicaUnavailable)
            {
                // The chain is idle or unavailable.
            }
            catch
            {
                // Pushed pages would skip the blocks of the unanswered query.
                _subscription = null;
                throw;
            }

            // Forget the height and start again, since a salvage may have lowered it.
            Reached = null;
            _status = null;
            _subscription = null;
            await Task.Delay(pause, ClientCapabilities.Of(client).Runtime.Time, cancellation);
        }
    }

    /// <summary>A height that an honest replica has reached. Unlike that of a query, faulty replicas cannot keep it low.</summary>
    internal static async Task<Height> RecentHeightAsync(IHotStuffClient client, CancellationToken cancellation)
    {
        var replicas = await (ClientCapabilities.Of(client).StatusOfQuorum?.Invoke(StatusBound, cancellation)
            ?? client.StatusAsync(includeDigest: false, StatusBound, cancellation));
        return replicas.Select(status => status?.Executed ?? default).OrderDescending().ElementAt((replicas.Count - 1) / 3);
    }

    /// <summary>Continues as after a query for this height.</summary>
    internal void StartAt(Height height) => (UpTo, Reached) = (height, height);

    /// <summary>Replicas that decline are not asked again with every query.</summary>
    private void Subscribe(bool isRenewal)
    {
        var capabilities = ClientCapabilities.Of(client);
        var time = capabilities.Runtime.Time;
        if (Topic is null || (!isRenewal && _subscribedAt is { } last && time.GetElapsedTime(last) < Frame.SubscriptionLifetime / 2))
            return;

        _subscribedAt = time.GetTimestamp();
        _subscription = capabilities.TrySubscribe(Topic, UpTo);
    }

    private async Task<Height> NextHeightAsync(Height reached)
    {
        _singleSteps = reached > UpTo.Next ? 0 : _singleSteps + 1;
        if (_singleSteps >= MaxSingleSteps)
            _status ??= RecentHeightAsync(client, CancellationToken.None);
        if (_status is { IsCompleted: true } request)
        {
            _status = null;
            _singleSteps = 0;
            var reported = await request;
            reached = reported > reached ? reported : reached;
        }

        return reached > UpTo ? reached : UpTo.Next;
    }
}
