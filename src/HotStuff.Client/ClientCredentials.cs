using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>A client's key and grant, required on chains with <see cref="ProtocolLimits.Authorities"/>.</summary>
public sealed class ClientCredentials : IDisposable
{
    private readonly ClientKey _key;

    /// <summary>Combines a key with its grant.</summary>
    /// <exception cref="ConfigurationProblemException">The grant names another key.</exception>
    public ClientCredentials(ClientKey key, ClientGrant grant)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(grant);
        if (!key.PublicKey.Span.SequenceEqual(grant.ClientKey.Span))
            throw new ConfigurationProblemException($"the grant of {grant.Name} was issued for a different key than {key}");
        _key = key;
        Grant = grant;
    }

    /// <summary>The client's rights.</summary>
    public ClientGrant Grant { get; }

    /// <summary>Reads a key file and a grant file.</summary>
    /// <exception cref="ConfigurationProblemException">A file cannot be read, or the grant names another key.</exception>
    public static ClientCredentials Load(string keyFile, string grantFile)
    {
        var grant = GrantFile.Load(grantFile);
        var key = ClientKey.Load(keyFile);
        try
        {
            return new ClientCredentials(key, grant);
        }
        catch (ConfigurationProblemException)
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Builds the command that binds the grant to a session.</summary>
    internal byte[] UseIn(ChainId chain, ClientId session) =>
        RightsCommand.UseGrant(chain, session, Grant, statement => _key.Sign(statement));

    /// <summary>Wipes the key.</summary>
    public void Dispose() => _key.Dispose();
}

/// <summary>A grant as JSON: fields for human readers, and the signed grant, which alone is authoritative.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GrantFile
{
    private const int MaxFileBytes = 16 * 1024;

    /// <summary>Reads a grant.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static ClientGrant Load(string path)
    {
        var fields = JsonFields.Parse(path, ConfigurationFile.Read(path, MaxFileBytes));
        if (ClientGrant.TryDecode(fields.Bytes("grant")) is not { } grant)
            throw fields.Problem("grant", "something else", "what hotstuff grant writes");
        // The readable fields must match the signed grant, or they would mislead.
        foreach (var (key, value) in Fields(grant))
        {
            if (fields.Text(key) is var stated && stated != value)
                throw fields.Problem(key, $"\"{GivenText.Shown(stated)}\"", $"\"{value}\", as in the grant");
        }

        fields.NoOthers();
        return grant;
    }

    /// <summary>Writes a grant, replacing any existing file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public static void Save(string path, ClientGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        var json = new JsonObject();
        foreach (var (key, value) in Fields(grant))
            json[key] = value;
        json["grant"] = Convert.ToHexStringLower(grant.Encoded.Span);
        ConfigurationFile.Replace(path, GenesisFile.ToBytes(json));
    }

    private static IEnumerable<(string Key, string Value)> Fields(ClientGrant grant) =>
    [
        ("name", grant.Name),
        ("rights", grant.Rights.ToString().ToLowerInvariant()),
        ("scope", grant.Scope),
        ("until", grant.Expiry.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)),
        ("client", Convert.ToHexStringLower(grant.ClientKey.Span)),
        ("authority", Convert.ToHexStringLower(grant.Authority.Span)),
    ];
}
