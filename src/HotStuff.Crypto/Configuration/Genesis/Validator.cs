using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A replica's address, which can change without affecting its identity.</summary>
/// <param name="Host">A host name or IP address.</param>
/// <param name="Ports">Its ports.</param>
public sealed record ReplicaAddress(string Host, ReplicaPorts Ports)
{
    /// <summary>Formats <c>host:port</c>, with IPv6 addresses in brackets.</summary>
    public string At(int port) => HostNames.WithPort(Host, port);

    internal string Describe() => $"on {Host} with the ports {Ports.Consensus} (replicas), {Ports.Client} (clients), "
        + $"{Ports.Ops} (management cluster), {Ports.Http} (HTTP) and {Ports.Command} (operator commands)";
}

/// <summary>A validator's public description.</summary>
/// <param name="Replica">Its number; in the genesis file, its list position.</param>
/// <param name="IdentityKey">Its Ed25519 public key, for everything except signature shares: 64 hexadecimal digits, lower case.</param>
/// <param name="ShareKey">Its public share key, in lower-case hex.</param>
/// <param name="Address">Its address.</param>
internal sealed record Validator(ReplicaId Replica, string IdentityKey, string ShareKey, ReplicaAddress Address);
