using System.Net;
using Akka.Actor;
using Akka.Actor.Setup;

namespace HotStuff.Network;

/// <summary>Where an actor system's socket transport listens. Akka itself knows only the public address.</summary>
internal sealed class BoundAddresses : Setup
{
    /// <summary>Empty with another transport.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; set; } = [];

    public static BoundAddresses Of(ActorSystem system) => system.Settings.Setup.Get<BoundAddresses>().GetOrElse(new BoundAddresses());
}
