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

    /// <summary>Logs renewals, and warns of expiring certificates and grants until disposed.</summary>
    public CredentialWatch Watch(Action<string> warn, Action<string> inform) =>
        new([.. Http?.Expirable ?? [], .. Commands?.Security?.Expirable ?? []], warn, inform, TimeProvider.System);
}
