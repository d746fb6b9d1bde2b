using System.ComponentModel;
using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>A process in the management cluster, with or without a replica. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOpsMember
{
    /// <summary>The management cluster membership; null while not a member.</summary>
    OpsSystem? Ops { get; }

    /// <summary>The process's actor systems, for inspection.</summary>
    IReadOnlyList<ActorSystem> Systems { get; }

    /// <summary>Joins or rejoins the management cluster.</summary>
    /// <returns>False if it is already a member, or membership is disabled.</returns>
    bool JoinOps();
}
