using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace HotStuff.Cluster;

/// <summary>Starts a node's consensus system on Akka.Remote. The node simulator overrides it.</summary>
internal class ActorEnvironment(HostRuntime runtime)
{
    private static readonly ActorEnvironment Default = new(HostRuntime.Default);

    public HostRuntime Runtime => runtime;

    public static ActorEnvironment Of(ActorSystem system) =>
        system.Settings.Setup.Get<EnvironmentSetup>().GetOrElse(null!)?.Value ?? Default;

    /// <summary>Starts the consensus system, which listens for peers on return.</summary>
    public virtual ActorSystem StartSystem(Config config, ActorSystemSetup setup) => ActorSystem.Create(
        ConsensusSystem.Name,
        setup.And(BootstrapSetup.Create().WithConfig(config)).And(new RuntimeSetup(runtime)).And(new EnvironmentSetup(this)));

    public virtual async Task StopSystemAsync(ActorSystem system)
    {
        await AkkaLogs.DrainAsync(system);
        await system.Terminate();
    }

    /// <summary>The address at which peers reach the system.</summary>
    public virtual Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    /// <summary>References an actor of another system. A message to it opens a connection if there is none.</summary>
    public virtual IInternalActorRef Resolve(ActorSystem system, ActorPath remote) =>
        (IInternalActorRef)((ExtendedActorSystem)system).Provider.ResolveActorRef(remote.ToString());

    // Akka finds a setup by its exact type, which a subclass of the environment would not have.
    private sealed class EnvironmentSetup(ActorEnvironment value) : Setup
    {
        public ActorEnvironment Value => value;
    }
}
