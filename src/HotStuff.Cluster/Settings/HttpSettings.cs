namespace HotStuff.Cluster;

/// <summary>The port for browsers, dashboards and HTTP clients.</summary>
/// <param name="Enabled">Whether the node listens there.</param>
/// <param name="Host">The name or address to listen on.</param>
/// <param name="Port">The port; 0: the genesis file's.</param>
/// <param name="Gateway">Whether the port also accepts commands.</param>
/// <param name="TokenFile">A file with the token for remote callers; null lets them read only health.</param>
public sealed record HttpSettings(bool Enabled, string Host, int Port, bool Gateway, string? TokenFile)
{
    /// <summary>The node's certificate in PEM, for HTTPS; null: HTTP.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>The certificate's private key in PEM.</summary>
    public string? CertificateKeyFile { get; init; }

    /// <summary>The gateway's client key on chains with authorities; otherwise null.</summary>
    public string? ClientKeyFile { get; init; }

    /// <summary>The grant of that key.</summary>
    public string? GrantFile { get; init; }
}
