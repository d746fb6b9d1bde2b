using System.Diagnostics;
using System.Text.Json;

namespace HotStuff.Client;

/// <summary>The ActivitySource of clients and replicas.</summary>
internal static class Tracing
{
    public const string SourceName = "HotStuff";

    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>The span that a command submitted now belongs to; null unless it is recorded, and the source has a listener.</summary>
    public static Activity? Parent =>
        Source.HasListeners() && Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current : null;

    /// <summary>Sets an attribute in our namespace, as OpenTelemetry requires.</summary>
    public static Activity SetAttribute(this Activity span, string name, object? value) => span.SetTag($"hotstuff.{name}", value);

    /// <summary>Records how a request ended.</summary>
    public static Activity SetOutcome(this Activity span, string outcome, bool isError)
    {
        var name = JsonNamingPolicy.CamelCase.ConvertName(outcome);
        span.SetAttribute("outcome", name);
        return isError ? span.SetStatus(ActivityStatusCode.Error).SetTag("error.type", name) : span;
    }
}
