using HotStuff.Client;

namespace HotStuff.TestKit;

/// <summary>Sends requests to an <see cref="ActorCluster"/> with the grant of one owner.</summary>
public sealed class ActorClusterClient
{
    private readonly ActorCluster _cluster;
    private readonly ClientCredentials? _credentials;

    internal ActorClusterClient(ActorCluster cluster, ClientCredentials? credentials) => (_cluster, _credentials) = (cluster, credentials);

    /// <inheritdoc cref="ActorCluster.Submit"/>
    public ClusterRequest<CommandResult> Submit(ReadOnlyMemory<byte> command, int gateway = 0)
    {
        var copy = command.ToArray();
        return _cluster.Request(_credentials, gateway, async client => await client.SubmitAsync(copy));
    }

    /// <summary>Sends a typed command through a real client, which retries for 30 virtual seconds.</summary>
    /// <param name="command">The command.</param>
    /// <param name="request">An optional request id. The same command with the same id gets the original response again.</param>
    /// <param name="gateway">The replica to send it to. Once that replica has failed, the client uses another.</param>
    public ClusterRequest<TAnswer> Send<TAnswer>(ICommand<TAnswer> command, string? request = null, int gateway = 0)
    {
        ArgumentNullException.ThrowIfNull(command);
        return RequestTyped(gateway, client => client.SendAsync(command, request));
    }

    /// <inheritdoc cref="ActorCluster.Read"/>
    public ClusterRequest<TAnswer> Read<TAnswer>(IQuery<TAnswer> query)
    {
        ArgumentNullException.ThrowIfNull(query);
        return RequestTyped(gateway: 0, client => client.ReadAsync(query));
    }

    private ClusterRequest<T> RequestTyped<T>(int gateway, Func<TypedClient, Task<T>> send) => _cluster.IsTyped
        ? _cluster.Request(_credentials, gateway, client => send(new TypedClient(client)))
        : throw new InvalidOperationException("The state machine is not a TypedStateMachine. Use Submit with the command's bytes.");
}
