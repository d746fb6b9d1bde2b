using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Configuration;

/// <summary>
/// A verified member file: what an owner says about itself. Its identity key signs it, so nobody else can change it. Its authority key
/// signs it too, so nobody can claim another owner's authority.
/// </summary>
internal sealed class Member
{
    public const string AllowedHost = "an ASCII host name or an IP address that the other members can reach";

    private const int FileVersion = 1;
    private const int MaxFileBytes = 16 * 1024;

    private string _signature = "";
    private string? _authoritySignature;

    private Member(string name, string signatures, ReplicaAddress address, string identityKey, string shareKey, string? authority)
    {
        Name = name;
        Signatures = signatures;
        Address = address;
        IdentityKey = identityKey;
        ShareKey = shareKey;
        Authority = authority;
    }

    public string Name { get; }

    /// <summary>The signature scheme of the share key.</summary>
    public string Signatures { get; }

    public ReplicaAddress Address { get; }

    public string IdentityKey { get; }

    /// <summary>Empty if the share key comes from a key ceremony.</summary>
    public string ShareKey { get; }

    /// <summary>The public key of the owner's authority, if it has one.</summary>
    public string? Authority { get; }

    public static bool IsHost(string host) =>
        HostNames.TryParse(host, out var normal, out _) && normal == host && !HostNames.IsAnyAddress(host)
        && host.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-' or '_' or ':');

    public static Member Sign(
        string name, string signatures, ReplicaAddress address, StoredKey identityKey, string shareKey, ClientKey? authority)
    {
        using var identity = identityKey.Open();
        var member = new Member(name, signatures, address, identity.PublicKey, shareKey, authority?.ToString());
        var statement = member.Statement();
        member._signature = Convert.ToHexStringLower(identity.Sign(statement).Bytes.Span);
        member._authoritySignature = authority is null ? null : Convert.ToHexStringLower(authority.Sign(statement).Bytes.Span);
        return member;
    }

    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or not what its owner signed.</exception>
    public static Member Load(string path) => Decode(JsonFields.Parse(path, ConfigurationFile.Read(path, MaxFileBytes), FileKind.Member));

    public static Member Decode(JsonFields fields)
    {
        fields.Integer("version", FileVersion, FileVersion);
        var name = Text("name", ListedOwner.IsName, ListedOwner.AllowedName);
        var signatures = Text("signatures", SignatureSuites.Names.Contains, string.Join(", ", SignatureSuites.Names));
        var suite = SignatureSuites.Get(signatures);
        Text("host", IsHost, AllowedHost);
        var member = new Member(
            name,
            signatures,
            GenesisFile.DecodeAddress(fields),
            Key("identityKey", Ed25519PublicKeys.IsKey, Ed25519PublicKeys.Allowed),
            suite.HasCommitments ? "" : Key("shareKey", suite.IsShareKey, suite.ShareKeyForm),
            fields.Has("authority") ? Key("authority", Ed25519PublicKeys.IsKey, Ed25519PublicKeys.Allowed) : null);
        member._signature = SignatureOf("signature", member.IdentityKey);
        member._authoritySignature = member.Authority is { } authority ? SignatureOf("authoritySignature", authority) : null;
        fields.NoOthers();
        return member;

        string Text(string key, Func<string, bool> isValid, string allowed) => fields.Text(key) is var text && isValid(text)
            ? text
            : throw fields.Problem(key, $"\"{GivenText.Shown(text)}\"", allowed);

        // Keys are compared as text, so each has one spelling.
        string Key(string key, Func<string, bool> isKey, string form) =>
            Text(key, text => text.All(char.IsAsciiHexDigitLower) && isKey(text), $"{form}, in lower case");

        string SignatureOf(string key, string publicKey)
        {
            var signature = fields.Bytes(key, Ed25519PublicKeys.SignatureSize);
            var verifier = PublicKey.Import(SignatureAlgorithm.Ed25519, Convert.FromHexString(publicKey), KeyBlobFormat.RawPublicKey);
            return SignatureAlgorithm.Ed25519.Verify(verifier, member.Statement(), signature)
                ? Convert.ToHexStringLower(signature)
                : throw fields.Problem(key, "invalid", $"the member file of {name} as its owner signed it, without changes");
        }
    }

    public JsonObject Encode()
    {
        var json = Content();
        json["signature"] = _signature;
        if (_authoritySignature is not null)
            json["authoritySignature"] = _authoritySignature;
        return json;
    }

    public Validator As(ReplicaId replica) => new(replica, IdentityKey, ShareKey, Address);

    /// <summary>Requires that a chain's terms describe this member's node, and a validator's authority, as its owner did.</summary>
    public void RequireUnchanged(string source, EpochTerms terms, Validator validator)
    {
        var changed = terms.Signatures != Signatures ? "signature scheme"
            : validator.IdentityKey != IdentityKey ? "identity key"
            : ShareKey.Length > 0 && validator.ShareKey != ShareKey ? "share key"
            : validator.Address.Host != Address.Host ? "host"
            : validator.Address.Ports != Address.Ports ? "set of ports"
            : null;
        if (changed is not null)
            throw new ConfigurationProblemException($"{source}: the {changed} of {validator.Replica} is not the one that {Name} signed");
        if (Authority is not null && !terms.Observers.Contains(validator) && terms.Limits.Authorities?.Keys.Contains(Authority) != true)
            throw new ConfigurationProblemException($"{source}: the authority of {Name} is not among the chain's authorities");
        if (!terms.Limits.Owners.IsEmpty && WhyNotOwnEntry(terms, validator.Replica) is { } problem)
            throw new ConfigurationProblemException($"{source}: {problem}");
    }

    /// <summary>A loopback host would make the other members' replicas connect to ports of their own machines.</summary>
    public void RequireReachableFrom(IEnumerable<Validator> others)
    {
        if (HostNames.IsLoopback(Address.Host) && !others.All(other => HostNames.IsLoopback(other.Address.Host)))
            throw new ConfigurationProblemException($"the host of {Name} is {Address.Host}; allowed: {AllowedHost}");
    }

    private string? WhyNotOwnEntry(EpochTerms terms, ReplicaId own)
    {
        if (terms.Limits.Owners.Of(own) is not { } entry || entry.Name != Name || (Authority is not null && entry.Authority != Authority))
            return $"the list of owners does not give {Name} its own replica and authority";
        return terms.Nodes.FirstOrDefault(node => node.Replica != own && entry.Replicas.Contains(node.Replica)) is { } other
            ? $"the list of owners also gives {other.Replica} to {Name}, so whoever holds its key could replace the keys of {Name}"
            : null;
    }

    private JsonObject Content()
    {
        var json = new JsonObject { ["version"] = FileVersion, ["name"] = Name, ["signatures"] = Signatures };
        GenesisFile.AddAddress(json, Address);
        json["identityKey"] = IdentityKey;
        if (ShareKey.Length > 0)
            json["shareKey"] = ShareKey;
        if (Authority is not null)
            json["authority"] = Authority;
        return json;
    }

    private byte[] Statement()
    {
        var buffer = new byte[64 + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/member/1"u8);
        writer.Digest(Digest.Of(JsonSerializer.SerializeToUtf8Bytes(Content())));
        return buffer[..writer.Length];
    }
}
