namespace HotStuff.Cluster;

/// <summary>
/// Finds settings of features that are off or removed. They are no errors, so that one key can switch a feature off for a while, and an
/// upgraded node starts with its old file.
/// </summary>
internal static class IdleSettings
{
    /// <summary>The keys that a release had, and why they are gone.</summary>
    public static IReadOnlyList<(string Key, string Reason)> Removed { get; } =
    [
        ("hotstuff.ed25519-verifier", "libsodium verifies all Ed25519 signatures, so remove HOTSTUFF_ED25519_VERIFIER"),
        ("hotstuff.transport", "replicas have only one transport, so remove the setting"),
        ("hotstuff.warm-up", "replicas start without a warm-up, so remove the setting"),
    ];

    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        foreach (var (key, reason) in Removed.Where(removed => settings.Source.GetString(removed.Key) is { Length: > 0 }))
            yield return Line(key, reason);
        if (settings.Signer is { Address: null, TokenFile: not null })
            yield return Line("hotstuff.signer.token-file", "hotstuff.signer.address is not set");
        if (settings.Traces is { Enabled: false, Endpoint: not null })
            yield return Line("hotstuff.traces.endpoint", "hotstuff.traces.enabled is off");
        if (settings.Http is { Gateway: false, ClientKeyFile: not null })
            yield return Line("hotstuff.http.client-key-file", "hotstuff.http.gateway is off");
    }

    public static string Line(string name, string reason) => $"{name} is ignored: {reason}";
}
