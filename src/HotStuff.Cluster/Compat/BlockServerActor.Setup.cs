using Akka.Actor;

namespace HotStuff.Cluster;

/// <content>The released way to create the actor. The node uses <see cref="SyncSetup"/> instead.</content>
public sealed partial class BlockServerActor
{
    /// <summary>Creates the actor.</summary>
    public BlockServerActor(SyncActor.Setup setup)
        : this(setup.Convert())
    {
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(SyncActor.Setup setup) => Akka.Actor.Props.Create(() => new BlockServerActor(setup));
}
