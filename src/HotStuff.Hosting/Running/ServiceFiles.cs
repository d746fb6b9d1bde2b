using HotStuff.Cluster;
using HotStuff.Operator;
using HotStuff.Transport;
using HotStuff.Web;

namespace HotStuff.Hosting;

/// <summary>
/// Files of the HTTP and operator ports, read before the node starts so that errors surface early. Null means disabled. Port 0 means the
/// node's assigned port.
/// </summary>
internal sealed record ServiceFiles(HttpFiles? Http, CommandHostOptions? Commands)
{
    /// <exception cref="HotStuffException">A file is unusable, or settings conflict.</exception>
    public static ServiceFiles Load(NodeSettings settings) => new(
        settings.Http.Enabled ? HttpFiles.Load(settings.Http) : null,
        settings.Commands.Enabled ? CommandHostOptions.From(settings.Commands, port: 0) : null);

    /// <summary>Logs renewals, and warns of expiring certificates until disposed.</summary>
    public CertificateWatch WatchCertificates(Action<string> warn, Action<string> inform)
    {
        Http?.Certificate?.Renewed = line => inform($"HTTP: {line}");
        Commands?.Security?.OwnFile?.Renewed = line => inform($"operator commands: {line}");
        var certificates = new List<Func<string?>>();
        if (Http?.Certificate is { } web)
            certificates.Add(web.Problem);
        if (Commands?.Security is { } commands)
            certificates.Add(commands.Problem);
        return new CertificateWatch(certificates, warn, TimeProvider.System);
    }
}
