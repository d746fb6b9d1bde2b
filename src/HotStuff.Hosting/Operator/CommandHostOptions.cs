using HotStuff.Crypto;

namespace HotStuff.Operator;

/// <summary>Address, credentials and limits of the command port.</summary>
internal sealed record CommandHostOptions
{
    /// <summary>The name or address to listen on.</summary>
    public required string Host { get; init; }

    /// <summary>The port, 0 to 65535; 0 lets the system choose.</summary>
    public required int Port { get; init; }

    /// <summary>The required access token. Null: the host generates one, unless callers need a certificate.</summary>
    public string? Token { get; init; }

    /// <summary>The certificates; null: no TLS. Owned by the <see cref="CommandHost"/>.</summary>
    public CommandSecurity? Security { get; init; }

    /// <summary>
    /// Maximum connections. A further connection replaces the one that has been idle longest, or is rejected if all are busy.
    /// </summary>
    public int MaxConnections { get; init; } = 32;

    /// <summary>Timeout for the TLS handshake, the first message, and the rest of a started message.</summary>
    public TimeSpan MessageBound { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Idle timeout of a connection.</summary>
    public TimeSpan IdleBound { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Timeout of a command.</summary>
    public TimeSpan CommandBound { get; init; } = TimeSpan.FromSeconds(90);

    /// <summary>The clock.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Loads the <c>commands</c> settings. The default port, from the genesis file, is <paramref name="port"/>.</summary>
    /// <exception cref="SettingsException">Settings conflict.</exception>
    /// <exception cref="ConfigurationProblemException">A file is unusable.</exception>
    public static CommandHostOptions From(CommandSettings settings, int port)
    {
        if (settings.CertificateFile is null != settings.CertificateKeyFile is null)
            throw Missing(
                settings.CertificateFile is null ? "certificate-file" : "certificate-key-file",
                "a file, because certificate-file and certificate-key-file must be set together");
        if (settings.TrustedCertificatesFile is not null && settings.CertificateFile is null)
            throw Missing(
                "certificate-file", "the node's certificate, because client certificates (trusted-certificates-file) require TLS");
        return new CommandHostOptions
        {
            Host = settings.Host,
            Port = settings.Port == 0 ? port : settings.Port,
            Token = settings.TokenFile is { } tokenFile ? TokenFile.Load(tokenFile) : null,
            Security = settings.CertificateFile is null
                ? null
                : CommandSecurity.Load(settings.CertificateFile, settings.CertificateKeyFile, settings.TrustedCertificatesFile),
        };
    }

    private static SettingsException Missing(string key, string allowed) => new($"hotstuff.commands.{key} is empty; allowed: {allowed}");
}
