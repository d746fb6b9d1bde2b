using System.Buffers;
using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Reads the pages for subscriptions on the executor's thread, and passes them to the gateway (docs/internals/reads.md).</summary>
/// <remarks>
/// A page takes credit and its fair turn like a query. In every unusual case the replica declines, and the client asks with a query.
/// </remarks>
internal sealed class ChangePusher(
    ReplicatedState state, QueryScheduler queries, ResultBacklog backlog, IActorRef executor, IActorRef gateway)
{
    // A query catches up faster, because one answer covers many blocks.
    public const int MaxBlocksBehind = 32;

    public const int MaxSharedPages = 1024;

    private const int MaxPageBytes = 1024 * 1024;
    private const int MaxSharedBytes = 4 * MaxPageBytes;

    private readonly List<Subscriber> _waiting = [];

    // The latest pages. Subscribers that get the same object share its signature.
    private readonly Dictionary<PageStart, SignablePage> _shared = [];
    private int _sharedBytes;

    public bool HasWaiting => _waiting.Count > 0;

    public void Add(Subscriber subscriber)
    {
        if (!TryWake(subscriber, LastChanged))
            _waiting.Add(subscriber);
    }

    /// <summary>Wakes the subscribers for which there are changes, and ends the expired ones.</summary>
    public void OnExecuted()
    {
        if (!HasWaiting)
            return;
        var lastChanged = LastChanged;
        _waiting.RemoveAll(subscriber => TryWake(subscriber, lastChanged));
    }

    /// <summary>Call it after a restore, because the state may have another history.</summary>
    public void ForgetPages()
    {
        _shared.Clear();
        _sharedBytes = 0;
    }

    public void OnDue(Subscriber subscriber) => queries.Schedule(subscriber.Share, () =>
    {
        var page = TryReadNext(subscriber);
        gateway.Tell(new PageRead(subscriber, page));
        if (page is null)
        {
            subscriber.End();
            return;
        }

        backlog.Add(gateway, page.Bytes.Length);
        subscriber.Next = subscriber.Next with { After = page.Height };
        Add(subscriber);
    });

    // Without a feed, subscribers wake at once and are declined.
    private Height LastChanged => state.Feed?.LastChanged ?? new Height(long.MaxValue);

    private bool TryWake(Subscriber subscriber, Height lastChanged)
    {
        if (subscriber.IsExpired)
            subscriber.End();
        else if (subscriber.Next.After < lastChanged)
            subscriber.TakeCredit(() => executor.Tell(new Due(subscriber), ActorRefs.NoSender));
        else
            return false;
        return true;
    }

    private SignablePage? TryReadNext(Subscriber subscriber)
    {
        try
        {
            var grant = state.GrantOf(subscriber.Client);
            using var mark = state.BeginQuery(grant, subscriber.Topic.Span);
            if (state.Guard.IsBanned)
                return null;
            // A grant can expire or be revoked at any block.
            if (state.Feed is not { } feed || state.WhyNotQuery(grant, subscriber.Topic.Span) is not null)
                return null;
            if (grant is not null && feed.FiltersFor(grant))
                return Read(feed, subscriber, grant);
            return _shared.GetValueOrDefault(subscriber.Next) ?? Share(Read(feed, subscriber, filteredFor: null));
        }
        catch (Exception)
        {
            // The client's query will fail in the same way, which is logged.
            return null;
        }
    }

    private SignablePage? Read(IChangeFeed feed, Subscriber subscriber, ClientGrant? filteredFor)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var found = feed.WriteNextPage(subscriber.Topic.Span, subscriber.Next.After, filteredFor, bytes);
        state.ThrowIfFailed();
        return found is { } height && state.Height.Number - height.Number <= MaxBlocksBehind && bytes.WrittenCount <= MaxPageBytes
            ? new SignablePage(subscriber.Next, height, bytes.WrittenMemory, filteredFor is null ? null : subscriber.Client)
            : null;
    }

    private SignablePage? Share(SignablePage? page)
    {
        if (page is null)
            return null;
        if (_shared.Count == MaxSharedPages || _sharedBytes + page.Bytes.Length > MaxSharedBytes)
            ForgetPages();
        _sharedBytes += page.Bytes.Length;
        return _shared[page.Start] = page;
    }

    /// <summary>Tells the executor that a subscriber has credit for its next page.</summary>
    public sealed record Due(Subscriber Subscriber) : IClientTraffic;
}
