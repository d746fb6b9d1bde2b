namespace HotStuff.Hosting;

/// <summary>Marks a host that a test or a tool starts with another client. Its replica does not start, and counts as healthy.</summary>
internal sealed class NoReplica;
