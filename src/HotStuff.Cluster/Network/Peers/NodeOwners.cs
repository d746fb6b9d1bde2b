using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>The owners' names in a node's current epoch, for the log lines of its actors and transport. Thread-safe.</summary>
internal sealed class NodeOwners : IExtension
{
    private volatile OwnerNames _names = OwnerNames.None;

    public static OwnerNames Of(ActorSystem system) => system.WithExtension<NodeOwners, Provider>()._names;

    public static void Set(ActorSystem system, OwnerNames names) => system.WithExtension<NodeOwners, Provider>()._names = names;

    private sealed class Provider : ExtensionIdProvider<NodeOwners>
    {
        public override NodeOwners CreateExtension(ExtendedActorSystem system) => new();
    }
}
