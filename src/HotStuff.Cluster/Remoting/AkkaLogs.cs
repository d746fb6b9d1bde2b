using Akka.Actor;
using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>Controls an actor system's logging.</summary>
internal static class AkkaLogs
{
    private static readonly TimeSpan DrainBound = TimeSpan.FromSeconds(2);

    /// <summary>Sets the level: debug, info, warning, error or off. Existing logging adapters keep their level.</summary>
    public static void SetLevel(ActorSystem system, string level) => system.EventStream.SetLogLevel(Logging.LogLevelFor(level));

    /// <summary>
    /// Waits until the loggers have emptied their mailboxes. Call it before termination, or the line that explains the shutdown is lost.
    /// </summary>
    internal static async Task DrainAsync(ActorSystem system)
    {
        var loggers = (((ExtendedActorSystem)system).SystemGuardian is ActorRefWithCell guardian ? guardian.Children : [])
            .Where(child => child.Path.Name.StartsWith("log", StringComparison.Ordinal));
        // Every actor answers Identify, in mailbox order. A hung logger must not block shutdown.
        Task drained = Task.WhenAll(loggers.Select(logger => logger.Ask<ActorIdentity>(new Identify(null), DrainBound)));
        await drained.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
