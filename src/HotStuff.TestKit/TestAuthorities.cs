using System.Security.Cryptography;
using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.TestKit;

/// <summary>Authorities that a test knows by name. A name always has the same keys, so the keys are not secret.</summary>
public static class TestAuthorities
{
    internal const ClientRights ReadAndWrite = ClientRights.Read | ClientRights.Write;

    /// <summary>The <see cref="ClientGrant.Owner"/> of the grants of an authority, also after its key was replaced.</summary>
    public static string OwnerOf(string authority) => PublicKeyOf(authority, replacements: 0);

    /// <summary>
    /// Gives an authority a new key, as <c>hotstuff epoch draft --replace-authority</c> does. Its existing clients lose their rights, and
    /// later clients from <see cref="As"/> have the same <see cref="ClientGrant.Owner"/>.
    /// </summary>
    /// <param name="chain">Any client of the chain.</param>
    /// <param name="authority">Any name.</param>
    public static void ReplaceAuthority(this InMemoryClient chain, string authority)
    {
        ArgumentNullException.ThrowIfNull(chain);
        lock (chain.Chain.Lock)
        {
            chain.Chain.NameOwner(OwnerOf(authority), TestOwners.EntryOf(authority).Name);
            chain.Chain.ReplaceAuthority(OwnerOf(authority), replacements => PublicKeyOf(authority, replacements));
        }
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
        lock (chain.Chain.Lock)
            chain.Chain.NameOwner(OwnerOf(authority), TestOwners.EntryOf(authority).Name);
        return chain.As(Grant(default, authority, client, name, rights, scope, expiry, chain.Chain.Owners));
    }

    /// <summary>
    /// Returns a client of the same chain that acts like an observer's host: it reads as <see cref="ClientGrant.IsObserver"/>, and can
    /// submit nothing.
    /// </summary>
    /// <param name="chain">Any client of the chain.</param>
    /// <param name="name">The name of the observer's organization.</param>
    public static InMemoryClient AsObserver(this InMemoryClient chain, string name = "auditor")
    {
        ArgumentNullException.ThrowIfNull(chain);
        return chain.As(ClientGrant.OfObserver(name));
    }

    internal static string PublicKeyOf(string authority, int replacements)
    {
        using var key = KeyOf(authority, replacements);
        return Convert.ToHexStringLower(key.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>Signs with the authority's latest key in the list.</summary>
    internal static ClientGrant Grant(
        ChainId chain,
        string authority,
        ReadOnlySpan<byte> client,
        string name,
        ClientRights rights,
        string scope,
        DateTimeOffset? expiry,
        OwnerList? owners = null)
    {
        using var key = KeyOf(authority, (owners?.Of(OwnerOf(authority))?.Keys.Length ?? 1) - 1);
        return ClientGrant.Create(
            chain, key.Export(KeyBlobFormat.RawPublicKey), client, name, rights, scope, expiry ?? DateTimeOffset.MaxValue,
            statement => new Signature(SignatureAlgorithm.Ed25519.Sign(key, statement)));
    }

    internal static byte[] SecretOf(string authority) => SHA256.HashData(Encoding.UTF8.GetBytes($"hotstuff/test-authority/{authority}"));

    private static Key KeyOf(string authority, int replacements)
    {
        var secret = SecretOf(authority);
        for (var i = 0; i < replacements; i++)
            secret = SHA256.HashData(secret);
        return Key.Import(SignatureAlgorithm.Ed25519, secret, KeyBlobFormat.RawPrivateKey);
    }
}
