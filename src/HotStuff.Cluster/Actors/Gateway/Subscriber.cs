using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>A client's subscription to a change feed. It counts as one of its connection's waiting queries until it ends.</summary>
internal sealed class Subscriber(
    Subscribe request, ClientId client, Epoch epoch, WaitingQueries waiting, ReadingCredit reading, ClientOutbox outbox, TimeProvider time)
    : IClientTraffic
{
    private readonly long _since = time.GetTimestamp();

    public ClientId Client => client;

    public ReadOnlyMemory<byte> Topic => request.Topic.Memory;

    /// <summary>All subscriptions of a connection have one share of the executor's time.</summary>
    public object Share => waiting;

    /// <summary>Where the next page starts. Only the executor uses it.</summary>
    public PageStart Next { get; set; } = new(epoch, Digest.Of(request.Topic.Span), WireValues.Height(request.After));

    public bool IsExpired => time.GetElapsedTime(_since) >= Frame.SubscriptionLifetime;

    /// <summary>Calls back on any thread once the connection has credit for a page. Ends the subscription if it is closed.</summary>
    public void TakeCredit(Action taken) => reading.TakeQueryLater(isOpen => (isOpen ? taken : End)());

    /// <inheritdoc cref="ClientOutbox.Push"/>
    public void Push(SignablePage? page) => outbox.Push(request.Id, page);

    public void End() => waiting.Release(request.Topic.Length);
}
