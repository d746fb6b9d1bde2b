using Akka.Actor;
using Akka.Actor.Setup;

namespace HotStuff.Network;

/// <summary>Gives the actors and connections of an actor system their <see cref="HostRuntime"/>.</summary>
internal sealed class RuntimeSetup(HostRuntime runtime) : Setup
{
    private HostRuntime Runtime => runtime;

    /// <summary>The system's runtime; the real machine if the system was started without one.</summary>
    public static HostRuntime Of(ActorSystem system) =>
        system.Settings.Setup.Get<RuntimeSetup>() is { HasValue: true } setup ? setup.Value.Runtime : HostRuntime.Default;
}
