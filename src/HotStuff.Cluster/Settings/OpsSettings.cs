using Akka.Configuration;

namespace HotStuff.Cluster;

/// <summary>Settings of the management cluster.</summary>
/// <param name="Enabled">Whether this node is a member.</param>
/// <param name="Host">The name or address under which other members reach this one; null: the genesis file's.</param>
/// <param name="BindHost">The name or address to listen on; null: the same as <paramref name="Host"/>.</param>
/// <param name="Port">The port; 0: the genesis file's.</param>
/// <param name="Seeds">host:port of the members to join; none: the first two validators of the genesis file.</param>
/// <param name="LeaveTimeout">How long a clean leave may take.</param>
public sealed record OpsSettings(bool Enabled, string? Host, string? BindHost, int Port, IReadOnlyList<string> Seeds, TimeSpan LeaveTimeout)
{
    /// <summary>A file with a secret that all members know; null: members recognize each other by their replicas' keys alone.</summary>
    public string? SecretFile { get; init; }

    /// <summary>Overrides of ops.conf, so that tests can use shorter timings.</summary>
    internal Config Akka { get; init; } = Config.Empty;
}
