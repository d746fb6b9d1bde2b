namespace HotStuff.TestKit;

/// <summary>
/// A command or query that was sent to an <see cref="ActorCluster"/>. It is no task, because awaiting would not advance virtual time.
/// </summary>
/// <typeparam name="T">The type of the response.</typeparam>
public sealed class ClusterRequest<T>
{
    private readonly ActorCluster _cluster;
    private readonly Task<T> _response;

    internal ClusterRequest(ActorCluster cluster, Task<T> response) => (_cluster, _response) = (cluster, response);

    /// <summary>Whether the client has the response, or has given up.</summary>
    public bool IsCompleted => _response.IsCompleted;

    /// <summary>Advances virtual time until the response arrives. Throws what a real client would, such as a refusal.</summary>
    public T WaitForResponse()
    {
        _cluster.AdvanceUntil(() => IsCompleted, description: "a response");
        return _response.GetAwaiter().GetResult();
    }
}
