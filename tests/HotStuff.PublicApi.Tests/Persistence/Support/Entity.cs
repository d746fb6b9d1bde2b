namespace HotStuff.Persistence.Tests;

/// <summary>A persistent actor, with what it recovered. Its methods return "ok", or the kind and text of the error.</summary>
internal sealed record Entity(IActorRef Actor, object? Snapshot, List<object> Events, long Highest)
{
    public Task<string> PersistAsync(params object[] events) => RunAsync(actor =>
    {
        var left = events.Length;
        actor.PersistAll(events, _ => actor.Reply(--left == 0 ? "ok" : null));
    });

    public Task<string> RunAsync(Action<EntityActor> action) => Actor.Ask<string>(action, Eventually.Deadline);
}

internal sealed class EntityActor(string id, Recovery recovery, TaskCompletionSource<Entity> recovered) : UntypedPersistentActor
{
    private readonly List<object> _events = [];
    private object? _snapshot;
    private IActorRef _caller = ActorRefs.Nobody;

    public override string PersistenceId => id;

    public override Recovery Recovery => recovery;

    public void Reply(string? outcome)
    {
        if (outcome is not null)
            _caller.Tell(outcome);
    }

    protected override void OnCommand(object message)
    {
        if (message is Action<EntityActor> action)
        {
            _caller = Sender;
            action(this);
        }
        else
        {
            Reply(message is SaveSnapshotSuccess or DeleteMessagesSuccess or DeleteSnapshotSuccess or DeleteSnapshotsSuccess ? "ok" : $"{message}");
        }
    }

    protected override void OnRecover(object message)
    {
        if (message is SnapshotOffer offer)
            _snapshot = offer.Snapshot;
        else if (message is RecoveryCompleted)
            recovered.SetResult(new Entity(Self, _snapshot, _events, LastSequenceNr));
        else
            _events.Add(message);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => recovered.TrySetException(reason);

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Reply($"failed: {cause.Message}");

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Reply($"rejected: {cause.Message}");
}
