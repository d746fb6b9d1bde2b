using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>
/// Suppresses Akka.Remote's stack traces for each disconnect, failed attempt and refusal. <see cref="LinkLog"/> writes one line instead.
/// </summary>
internal static class QuietRemoting
{
    /// <summary>Filters by source only, because a message filter would disable the source filters.</summary>
    public static LogFilterSetup Setup { get; } = new LogFilterBuilder()
        .ExcludeSourceContaining("/system/endpointManager")
        .ExcludeSourceContaining("/system/transports")
        // The endpoint manager's second name, and the remote daemon's.
        .ExcludeSourceContaining("remoting")
        .Build();
}
