using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>Lists a system's actors. It may miss concurrent starts and stops.</summary>
internal static class ActorTree
{
    // A path does not always tell the role: peers address the crypto actor as /user/replica.
    private static readonly Dictionary<Type, string> Roles = new()
    {
        [typeof(ConsensusActor)] = "consensus: owns the protocol state",
        [typeof(PacemakerActor)] = "pacemaker: times views, sends complaints",
        [typeof(CryptoActor)] = "crypto: verifies signatures in batches",
        [typeof(GatewayActor)] = "gateway: accepts requests, routes replies",
    };

    /// <summary>The paths of actors, each before its children, children by name.</summary>
    /// <param name="system">The actor system.</param>
    /// <param name="start">A full path or a local one such as <c>/user</c>; null for the root.</param>
    /// <param name="depth">Levels below the start, 0 or more.</param>
    /// <returns>Empty if there is no actor at the start path.</returns>
    public static IEnumerable<string> Paths(ActorSystem system, string? start = null, int depth = int.MaxValue) =>
        Actors(system, start, depth).Select(actor => actor.Path);

    /// <summary>Like <see cref="Paths"/>, with the role of each of a replica's four main actors.</summary>
    internal static IEnumerable<(string Path, string? Role)> Actors(ActorSystem system, string? start, int depth) =>
        Find(system, start) is { } top ? Below(top, depth).Select(actor => (actor.Path.ToString(), RoleOf(actor))) : [];

    private static string? RoleOf(IActorRef actor) =>
        actor is ActorRefWithCell { Underlying.Props.Type: { } type } ? Roles.GetValueOrDefault(type) : null;

    private static IActorRef? Find(ActorSystem system, string? start)
    {
        IActorRef root = ((ExtendedActorSystem)system).Provider.RootGuardian;
        var path = start ?? "";
        if (path.StartsWith(root.Path.ToString().TrimEnd('/'), StringComparison.Ordinal))
            path = path[root.Path.ToString().TrimEnd('/').Length..];
        else if (path.Contains("://", StringComparison.Ordinal))
            return null;

        var found = root;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (Children(found).FirstOrDefault(child => child.Path.Name == name) is not { } child)
                return null;
            found = child;
        }

        return found;
    }

    private static IEnumerable<IActorRef> Below(IActorRef actor, int depth) => (depth == 0 ? [] : Children(actor))
        .OrderBy(child => child.Path.Name, StringComparer.Ordinal)
        .SelectMany(child => Below(child, depth - 1))
        .Prepend(actor);

    internal static IEnumerable<IActorRef> Children(IActorRef actor) => actor is ActorRefWithCell cell ? cell.Children : [];
}
