using System.Diagnostics;

namespace HotStuff.Client;

/// <summary>The ActivitySource of clients and replicas.</summary>
internal static class Tracing
{
    public const string SourceName = "HotStuff";

    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>The span that a command submitted now belongs to; null unless it is recorded, and the source has a listener.</summary>
    public static Activity? Parent =>
        Source.HasListeners() && Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current : null;
}
