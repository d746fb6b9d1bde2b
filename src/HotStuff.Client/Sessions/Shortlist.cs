namespace HotStuff.Client.Sessions;

/// <summary>The replicas to ask first: those whose replies sufficed for the last query. Thread-safe.</summary>
/// <remarks>
/// The list expires, and the next query goes to all replicas. So a slow replica keeps its place only until then.
/// </remarks>
internal sealed class Shortlist(TimeProvider time)
{
    /// <summary>How long a query waits for the listed replicas before it asks the others too.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(20);

    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private EpochLinks? _replicas;
    private ReplicaSet _listed;
    private long _since;

    /// <summary>Null if all replicas must be asked.</summary>
    public ReplicaSet? Of(EpochLinks replicas)
    {
        lock (_lock)
            return _replicas == replicas && time.GetElapsedTime(_since) < Lifetime ? _listed : null;
    }

    /// <summary>Lists the replicas that decided a query. Only a query that gave none of them a head start renews the list.</summary>
    public void Set(EpochLinks replicas, ReplicaSet deciders, bool renews)
    {
        lock (_lock)
            (_replicas, _listed, _since) = (replicas, deciders, renews ? time.GetTimestamp() : _since);
    }
}
