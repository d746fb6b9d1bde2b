using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Hosting;

/// <summary>
/// Options of a host's client. Code overrides the configuration section <c>HotStuffClient</c>. Null keeps the default of
/// <see cref="ClientOptions"/>. Paths are relative to the content root.
/// </summary>
public sealed class HotStuffClientOptions
{
    /// <summary>The genesis file; null uses <c>HotStuff:GenesisFile</c>, or else <c>genesis.json</c>.</summary>
    public string? GenesisFile { get; set; }

    /// <summary><see cref="ClientOptions.EpochFile"/>.</summary>
    public string? EpochFile { get; set; }

    /// <summary>The client's key (<c>hotstuff client-key</c>), for chains with authorities.</summary>
    public string? ClientKeyFile { get; set; }

    /// <summary>The grant of that key (<c>hotstuff grant</c>).</summary>
    public string? GrantFile { get; set; }

    /// <summary><see cref="ClientOptions.Tls"/>.</summary>
    public TlsMode? Tls { get; set; }

    /// <summary><see cref="ClientOptions.MaxOutstanding"/>.</summary>
    public int? MaxOutstanding { get; set; }

    /// <summary><see cref="ClientOptions.ResendAfter"/>.</summary>
    public TimeSpan? ResendAfter { get; set; }

    /// <summary><see cref="ClientOptions.OverallTimeout"/>.</summary>
    public TimeSpan? OverallTimeout { get; set; }

    /// <summary><see cref="ClientOptions.ConnectTimeout"/>.</summary>
    public TimeSpan? ConnectTimeout { get; set; }

    /// <summary><see cref="ClientOptions.Gateways"/>.</summary>
    public GatewayChoice? Gateways { get; set; }

    /// <summary><see cref="ClientOptions.PreferredGateway"/>.</summary>
    public int? PreferredGateway { get; set; }

    /// <summary><see cref="Typed.TypedClient.Patience"/>.</summary>
    public TimeSpan? Patience { get; set; }

    /// <summary>The number of open streams of a <see cref="HotStuffWebExtensions.MapChanges"/> endpoint; 4,096 by default.</summary>
    public int? MaxStreams { get; set; }

    /// <summary>The file of <see cref="HotStuffWebExtensions.UseApiToken"/>; <c>api.token</c> by default.</summary>
    public string? ApiTokenFile { get; set; }

    /// <summary>The <see cref="GenesisFile"/> that each registration of the host's only client has asked for.</summary>
    internal HashSet<string?> IntendedChains { get; } = new(StringComparer.Ordinal);
}
