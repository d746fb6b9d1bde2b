using System.Security.Cryptography;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.TestKit;

/// <summary>Authorities that a test knows by name. A name always has the same key, so the keys are not secret.</summary>
public static class TestAuthorities
{
    internal const ClientRights ReadAndWrite = ClientRights.Read | ClientRights.Write;

    /// <summary>The <see cref="ClientGrant.Owner"/> of the grants of an authority.</summary>
    public static string OwnerOf(string authority)
    {
        using var key = KeyOf(authority);
        return Convert.ToHexStringLower(key.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>Returns another client of the same chain, with a grant of the named authority.</summary>
    /// <param name="chain">Any client of the chain.</param>
    /// <param name="authority">Any name.</param>
    /// <param name="name">The client's name.</param>
    /// <param name="rights">The client's rights; by default read and write.</param>
    /// <param name="scope">The grant's scope.</param>
    /// <param name="expiry">The end of the grant, by the chain's clock; by default never.</param>
    public static InMemoryClient As(
        this InMemoryClient chain,
        string authority,
        string name = "client",
        ClientRights rights = ReadAndWrite,
        string scope = "",
        DateTimeOffset? expiry = null)
    {
        ArgumentNullException.ThrowIfNull(chain);
        var client = SHA256.HashData(Encoding.UTF8.GetBytes($"{authority}\n{name}"));
        return chain.As(Grant(default, authority, client, name, rights, scope, expiry));
    }

    internal static ClientGrant Grant(
        ChainId chain, string authority, ReadOnlySpan<byte> client, string name, ClientRights rights, string scope, DateTimeOffset? expiry)
    {
        using var key = KeyOf(authority);
        return ClientGrant.Create(
            chain, key.Export(KeyBlobFormat.RawPublicKey), client, name, rights, scope, expiry ?? DateTimeOffset.MaxValue,
            statement => new Signature(SignatureAlgorithm.Ed25519.Sign(key, statement)));
    }

    private static Key KeyOf(string authority)
    {
        ArgumentNullException.ThrowIfNull(authority);
        var secret = SHA256.HashData(Encoding.UTF8.GetBytes($"hotstuff/test-authority/{authority}"));
        return Key.Import(SignatureAlgorithm.Ed25519, secret, KeyBlobFormat.RawPrivateKey);
    }
}
