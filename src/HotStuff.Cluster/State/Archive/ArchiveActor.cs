using Akka.Actor;
using Akka.Event;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Runs the <see cref="Archiver"/> periodically. Any failure but a full disk stops the node.</summary>
internal sealed class ArchiveActor(ArchivedStore store) : UntypedActor, IWithTimers
{
    // Each step ends with an fsync, which competes with those of votes.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // Each attempt writes the whole open file again.
    private static readonly TimeSpan WhileFull = TimeSpan.FromSeconds(15);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Self.Tell(new Step());

    protected override void OnReceive(object message)
    {
        if (message is not Step)
            Unhandled(message);
        else if (ArchiveSome())
            Self.Tell(message);
        else
            Timers.StartSingleTimer(nameof(Step), message, store.IsFull ? WhileFull : Interval);
    }

    protected override void PostStop()
    {
        try
        {
            ArchiveSome();
        }
        catch (StoreException)
        {
            // The store keeps these blocks until the archive has them.
        }
    }

    private bool ArchiveSome()
    {
        try
        {
            return store.ArchiveSome();
        }
        finally
        {
            while (store.Warnings.TryDequeue(out var line))
                Context.System.Log.Warning("{0}", line);
        }
    }

    private sealed record Step;
}
