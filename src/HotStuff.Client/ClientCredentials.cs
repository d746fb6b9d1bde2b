using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Transport;

namespace HotStuff.Client;

/// <summary>A client's key and grant, required on chains with <see cref="ProtocolLimits.Authorities"/>.</summary>
public sealed class ClientCredentials : IDisposable
{
    // Replaced keys are kept until disposal, because a session may still sign with one.
    private readonly ConcurrentQueue<ClientKey> _keys = new();
    private readonly Lock _lock = new();
    private CredentialWatch? _watch;
    private long _epoch = -1;

    /// <summary>Combines a key with its grant.</summary>
    /// <exception cref="ConfigurationProblemException">The grant names another key.</exception>
    internal ClientCredentials(ClientKey key, ClientGrant grant)
    {
        File = new($"grant of {grant.Name}", file: null, keyFile: null, () => Combine(key, grant), HostRuntime.Default.Time);
        _keys.Enqueue(key);
    }

    internal ClientCredentials(string keyFile, string grantFile, TimeProvider time) =>
        File = new("grant", grantFile, keyFile, () => Read(keyFile, grantFile), time);

    /// <summary>The client's current rights.</summary>
    public ClientGrant Grant => File.Current.Grant;

    internal CredentialFile<GrantedKey> File { get; }

    /// <summary>Reads a key file and a grant file. When the files are replaced, clients use the new ones within seconds.</summary>
    /// <exception cref="ConfigurationProblemException">A file cannot be read, or the grant names another key.</exception>
    public static ClientCredentials Load(string keyFile, string grantFile) => new(keyFile, grantFile, HostRuntime.Default.Time);

    /// <summary>
    /// Reports the grant's expiry to your log and in the meter <c>HotStuff</c>, until disposal. .NET hosts do this for their client.
    /// </summary>
    /// <param name="warn">Receives a line a day from 30 days before the expiry, and while replaced files are unusable.</param>
    /// <param name="inform">Receives a line for each renewal.</param>
    public void Watch(Action<string> warn, Action<string> inform)
    {
        ArgumentNullException.ThrowIfNull(warn);
        ArgumentNullException.ThrowIfNull(inform);
        var watch = CreateWatch(warn, inform);
        watch.PublishAs(Grant.Name);
        Interlocked.Exchange(ref _watch, watch)?.Dispose();
    }

    /// <summary>Wipes the key.</summary>
    public void Dispose()
    {
        Interlocked.Exchange(ref _watch, null)?.Dispose();
        foreach (var key in _keys)
            key.Dispose();
    }

    internal CredentialWatch CreateWatch(Action<string> warn, Action<string> inform) =>
        new([(Expiring.ClientGrant, File)], warn, inform, File.Time);

    /// <summary>Looks for renewed files. The grant of a new authority waits for the epoch that has this authority.</summary>
    internal void Refresh(EpochConfiguration epoch)
    {
        lock (_lock)
        {
            if (epoch.Epoch.Number > _epoch)
            {
                _epoch = epoch.Epoch.Number;
                File.Require(granted => granted.WhyUnfitFor(epoch));
            }
        }

        File.Poll();
    }

    private static bool IsKeyOf(ClientGrant grant, ClientKey key) => key.PublicKey.Span.SequenceEqual(grant.ClientKey.Span);

    private static Loaded<GrantedKey> Combine(ClientKey key, ClientGrant grant) => IsKeyOf(grant, key)
        ? new(new GrantedKey(key, grant), new Validity(DateTimeOffset.MinValue, grant.Expiry))
        : throw new ConfigurationProblemException($"the grant of {grant.Name} was issued for a different key than {key}");

    private Loaded<GrantedKey> Read(string keyFile, string grantFile)
    {
        var grant = GrantFile.Load(grantFile);
        if (_keys.FirstOrDefault(known => IsKeyOf(grant, known)) is { } loaded)
            return Combine(loaded, grant);
        var key = ClientKey.Load(keyFile);
        if (IsKeyOf(grant, key))
            _keys.Enqueue(key);
        else
            key.Dispose();
        return Combine(key, grant);
    }
}

/// <summary>A grant with the key that it names.</summary>
internal sealed class GrantedKey(ClientKey key, ClientGrant grant)
{
    public ClientGrant Grant => grant;

    /// <summary>Builds the command that binds the grant to a session.</summary>
    public byte[] UseIn(ChainId chain, ClientId session) => RightsCommand.UseGrant(chain, session, grant, statement => key.Sign(statement));

    public Signature SignValueHost(ChainId chain, Digest certificate) => key.Sign(SignedBytes.ValueHost(chain, certificate));

    public bool HasAuthorityIn(EpochConfiguration epoch) => epoch.Limits.Authorities?.Contains(grant.Authority.Span) == true;

    /// <summary>Returns the rest of the sentence "the grant ..." if the epoch's replicas would deny it; otherwise null.</summary>
    public string? WhyUnfitFor(EpochConfiguration epoch) =>
        !grant.IsSigned(epoch.ChainId, new ClientKeys().Verify) ? "is not signed for this chain"
        : !HasAuthorityIn(epoch) ? $"is from no authority of epoch {epoch.Epoch.Number}"
        : null;
}

/// <summary>A grant as JSON: fields for human readers, and the signed grant, which alone is authoritative.</summary>
internal static class GrantFile
{
    private const int MaxFileBytes = 16 * 1024;

    /// <summary>Reads a grant.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static ClientGrant Load(string path)
    {
        var fields = JsonFields.Parse(path, ConfigurationFile.Read(path, MaxFileBytes), FileKind.Grant);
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
