using Akka.Actor;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Runs the <see cref="Archiver"/> periodically. If the archive cannot be written, the node stops.</summary>
internal sealed class ArchiveActor(Archiver archiver) : UntypedActor, IWithTimers
{
    // Each step ends with an fsync, which competes with those of votes.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Self.Tell(new Step());

    protected override void OnReceive(object message)
    {
        if (message is not Step)
            Unhandled(message);
        else if (archiver.Step())
            Self.Tell(message);
        else
            Timers.StartSingleTimer(nameof(Step), message, Interval);
    }

    protected override void PostStop()
    {
        try
        {
            archiver.Step();
        }
        catch (StoreException)
        {
            // The store keeps these blocks until the archive has them.
        }

        archiver.Dispose();
    }

    private sealed record Step;
}
