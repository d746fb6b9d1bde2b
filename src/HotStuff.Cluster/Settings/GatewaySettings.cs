namespace HotStuff.Cluster;

/// <summary>The port for clients.</summary>
/// <param name="Host">The name or address to listen on; null: the genesis file's.</param>
/// <param name="Port">The port; 0: the genesis file's.</param>
/// <param name="MaxConnections">The most connections at once.</param>
/// <param name="MaxPendingCommands">The most commands accepted and not answered.</param>
/// <param name="MaxPendingBytes">The most bytes of commands accepted and not answered.</param>
public sealed record GatewaySettings(string? Host, int Port, int MaxConnections, int MaxPendingCommands, long MaxPendingBytes);
