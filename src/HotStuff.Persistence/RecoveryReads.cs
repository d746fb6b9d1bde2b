using System.Runtime.CompilerServices;
using Akka.Actor;

namespace HotStuff.Persistence;

/// <summary>
/// What one recovery has read so far. Akka asks for the snapshot, the highest number and the events in three calls, and does not tell the
/// plugins which calls belong together. Only its messages to them name the actor.
/// </summary>
internal sealed class RecoveryReads
{
    // Weak, because an actor may stop between the snapshot and the replay.
    private static readonly ConditionalWeakTable<IActorRef, RecoveryReads> BeforeReplay = [];
    private static readonly AsyncLocal<RecoveryReads?> Flow = new();

    /// <summary>The recovery whose message has caused the running call.</summary>
    public static RecoveryReads Current => Flow.Value ?? new();

    /// <summary>Asks whether the snapshot store would still select what it did. Null if the actor has not asked that store.</summary>
    public Func<Task<bool>>? IsSnapshotCurrent { get; set; }

    public IndexEnd? End { get; set; }

    public static RecoveryReads Begin(IActorRef actor)
    {
        var reads = new RecoveryReads();
        BeforeReplay.AddOrUpdate(actor, reads);
        return reads;
    }

    public static RecoveryReads Resume(IActorRef actor) => BeforeReplay.Remove(actor, out var reads) ? reads : new();

    /// <summary>Makes this the <see cref="Current"/> recovery of all calls that handling the message starts.</summary>
    public bool Handle(Receive receive, object message)
    {
        Flow.Value = this;
        try
        {
            return receive(message);
        }
        finally
        {
            Flow.Value = null;
        }
    }
}
