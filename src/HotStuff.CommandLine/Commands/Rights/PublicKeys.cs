using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>Parses hexadecimal public keys, as <c>hotstuff client-key</c> prints them.</summary>
internal static class PublicKeys
{
    public static byte[] Read(string option, string text) => Ed25519PublicKeys.IsKey(text)
        ? Convert.FromHexString(text)
        : throw ProblemException.Usage(
            $"{option} is '{text}'; allowed: a public key as hotstuff client-key prints it, "
            + $"{2 * BatchProof.KeySize} hexadecimal digits");

    /// <summary>Parses a comma-separated list.</summary>
    public static ClientAuthorities? ReadAuthorities(string option, string? text)
    {
        if (text is null)
            return null;
        var keys = HostNames.Split(text);
        if (keys.Length is 0 or > ClientAuthorities.MaxKeys)
            throw ProblemException.Usage($"{option} has {keys.Length} keys; allowed: 1 to {ClientAuthorities.MaxKeys}");
        return new ClientAuthorities(keys.Select(key => Convert.ToHexStringLower(Read(option, key))));
    }
}
