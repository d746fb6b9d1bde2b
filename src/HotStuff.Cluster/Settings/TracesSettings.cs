namespace HotStuff.Cluster;

/// <summary>Settings of command tracing.</summary>
/// <param name="Enabled">Whether the replica makes spans.</param>
/// <param name="Sample">The fraction of client batches to trace, 0 to 1.</param>
/// <param name="Endpoint">Where spans are sent, by OTLP over HTTP; null: nowhere.</param>
public sealed record TracesSettings(bool Enabled, double Sample, Uri? Endpoint);
