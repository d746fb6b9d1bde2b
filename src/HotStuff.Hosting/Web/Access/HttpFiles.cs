using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Web;

/// <summary>The HTTP port's files, read before the node starts so that errors surface early. The server takes ownership.</summary>
/// <param name="Token">Opens all routes. If it is null, the gateway generates one.</param>
/// <param name="Certificate">Null means plain HTTP.</param>
/// <param name="Credentials">The gateway's optional key and grant.</param>
internal sealed record HttpFiles(AccessToken? Token, CertificateFile? Certificate, ClientCredentials? Credentials)
{
    /// <summary>Opens all routes except those of the gateway.</summary>
    public AccessToken? ReadToken { get; private init; }

    /// <summary>The source of <see cref="Token"/>, if the settings name none.</summary>
    public NodeToken? Generated { get; private init; }

    public IReadOnlyList<(Expiring, ICredential?)> Expirable =>
        [(Expiring.HttpCertificate, Certificate), (Expiring.GatewayGrant, Credentials?.File)];

    /// <exception cref="SettingsException">One file of a pair is missing.</exception>
    /// <exception cref="ConfigurationProblemException">A file cannot be used.</exception>
    public static HttpFiles Load(HttpSettings settings) => new(
        settings.TokenFile is { } token ? AccessToken.Load(token) : null,
        (settings.CertificateFile, settings.CertificateKeyFile) switch
        {
            (null, null) => null,
            ({ } certificate, { } key) => CertificateFile.Load(certificate, key),
            var (certificate, _) => throw Missing(certificate is null ? "certificate-file" : "certificate-key-file"),
        },
        (settings.ClientKeyFile, settings.GrantFile) switch
        {
            _ when !settings.Gateway => null,
            (null, null) => null,
            ({ } key, { } grant) => ClientCredentials.Load(key, grant),
            var (key, _) => throw Missing(key is null ? "client-key-file" : "grant-file"),
        })
    {
        ReadToken = settings.ReadTokenFile is { } readToken ? AccessToken.Load(readToken) : null,
    };

    /// <summary>Adds the node's own token, if the settings name none.</summary>
    /// <exception cref="ConfigurationProblemException">The token cannot be written.</exception>
    public HttpFiles WithToken(string? dataDirectory)
    {
        if (Token is not null)
            return this;
        var generated = NodeToken.Open(dataDirectory, "http");
        return this with { Token = new AccessToken(generated.Value), Generated = generated };
    }

    private static SettingsException Missing(string key) => new($"hotstuff.http.{key} is empty; allowed: both or none");
}
