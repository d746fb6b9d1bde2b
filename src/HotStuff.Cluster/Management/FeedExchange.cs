using System.Text.Json;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>
/// Exchanges feed frames by publish-subscribe in the management cluster. Any member can forge them, so they are for display only.
/// </summary>
internal sealed class FeedExchange(int self, Func<int> replicas, IActorRef feed) : UntypedActor
{
    private const string FramesTopic = "frames";
    private const string WatchersTopic = "watchers";

    // Rejects nulls in non-nullable properties of untrusted JSON.
    private static readonly JsonSerializerOptions Format = new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true };

    private readonly IActorRef _mediator = DistributedPubSub.Get(Context.System).Mediator;
    private bool _warned;

    /// <remarks><paramref name="replicas"/> returns the lowest replica index that has never been used.</remarks>
    internal static Props Props(int self, Func<int> replicas, IActorRef feed) =>
        ActorProps.Of(() => new FeedExchange(self, replicas, feed));

    /// <summary>A frame of this replica, for the others.</summary>
    internal sealed record Own(FeedFrame Frame);

    /// <summary>A frame of another replica.</summary>
    internal sealed record Others(FeedFrame Frame);

    /// <summary>This node has a viewer.</summary>
    internal sealed record WatchedHere;

    protected override void PreStart()
    {
        _mediator.Tell(new Subscribe(FramesTopic, Self));
        _mediator.Tell(new Subscribe(WatchersTopic, Self));
        feed.Tell(new FeedActor.ExchangeReady(Self));
    }

    protected override void PostStop() => feed.Tell(new FeedActor.ExchangeReady(ActorRefs.Nobody));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Own own:
                _mediator.Tell(new Publish(
                    FramesTopic, new OpsMessages.Frame { Replica = self, Json = JsonSerializer.SerializeToUtf8Bytes(own.Frame, Format) }));
                break;
            case WatchedHere:
                _mediator.Tell(new Publish(WatchersTopic, new OpsMessages.Watcher { Replica = self }));
                break;
            case OpsMessages.Frame frame when frame.Replica != self:
                OnFrame(frame);
                break;
            case OpsMessages.Watcher watcher when watcher.Replica != self:
                feed.Tell(new FeedActor.WatchedElsewhere());
                break;
            case OpsMessages.Frame or OpsMessages.Watcher or SubscribeAck:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnFrame(OpsMessages.Frame frame)
    {
        if (TryRead(frame, replicas()) is { } read)
        {
            feed.Tell(new Others(read));
        }
        else if (!_warned)
        {
            // Warn once, since more bad frames will follow.
            _warned = true;
            var sender = PlainText.Of(Sender.Path.ToString());
            Context.GetLogger().Warning("a node of the management cluster ({0}) sends frames that cannot be read", sender);
        }
    }

    /// <summary>Parses an untrusted frame; null if invalid.</summary>
    internal static FeedFrame? TryRead(OpsMessages.Frame frame, int replicas)
    {
        try
        {
            var read = JsonSerializer.Deserialize<FeedFrame>(frame.Json, Format);
            return read is not null && read.Replica == frame.Replica && read.Replica >= 0 && read.Replica < replicas
                && read.Occurrences.Count <= FeedFrame.MaxOccurrences && read.Occurrences.All(one => one is not null)
                    ? read
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
