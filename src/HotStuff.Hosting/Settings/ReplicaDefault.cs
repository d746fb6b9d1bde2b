namespace HotStuff.Hosting;

/// <summary>A default implied by another host service, under its full key.</summary>
internal sealed record ReplicaDefault(string Key, string Value);
