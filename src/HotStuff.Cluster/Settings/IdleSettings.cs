namespace HotStuff.Cluster;

/// <summary>Finds settings of features that are off. They are no errors, so that one key can switch a feature off for a while.</summary>
internal static class IdleSettings
{
    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        if (settings.Signer is { Address: null, TokenFile: not null })
            yield return Line("hotstuff.signer.token-file", "hotstuff.signer.address is not set");
        if (settings.Traces is { Enabled: false, Endpoint: not null })
            yield return Line("hotstuff.traces.endpoint", "hotstuff.traces.enabled is off");
        if (settings.Http is { Gateway: false, ClientKeyFile: not null })
            yield return Line("hotstuff.http.client-key-file", "hotstuff.http.gateway is off");
    }

    public static string Line(string name, string reason) => $"{name} is ignored: {reason}";
}
