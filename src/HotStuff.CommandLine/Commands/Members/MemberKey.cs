using System.Security.Cryptography;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>An owner's private keys before they belong to a chain, and the member file that it signed with them.</summary>
internal sealed class MemberKey
{
    public const string FileName = "member.key";

    private const int FileVersion = 1;
    private const int MaxFileBytes = 16 * 1024;

    private readonly StoredKey _identity;
    private readonly StoredKey? _share;
    private string? _file;

    private MemberKey(Member member, StoredKey identity, StoredKey? share)
    {
        Member = member;
        _identity = identity;
        _share = share;
    }

    public Member Member { get; }

    public byte[] IdentitySecret => _identity.Secret;

    public static MemberKey Create(string name, string signatures, ReplicaAddress address, ClientKey? authority, HsmToken? token)
    {
        var suite = SignatureSuites.Get(signatures);
        var identity = StoredKey.Generate(token);
        if (token?.NewShareKey() is { } inToken)
            return new MemberKey(Member.Sign(name, signatures, address, identity, inToken.PublicKey, authority), identity, inToken);
        var share = suite.HasCommitments ? null : suite.GenerateKeys(1, 1, RandomNumberGenerator.GetBytes);
        var member = Member.Sign(name, signatures, address, identity, share?.ShareKeys[0] ?? "", authority);
        return new MemberKey(member, identity, share is null ? null : (StoredKey)share.Secrets[0]);
    }

    public static MemberKey Load(string path)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var member = Member.Decode(fields.Object("member"));
        var identity = StoredKey.Read(fields, "identitySecret", Pkcs11Hsm.Shared);
        var share = member.ShareKey.Length > 0 ? StoredKey.Read(fields, "shareSecret", Pkcs11Hsm.Shared) : null;
        fields.NoOthers();
        return identity.PublicKey == member.IdentityKey
            ? new MemberKey(member, identity, share) { _file = path }
            : throw fields.Problem("identitySecret", "the secret of a different key", "the secret of member.identityKey");
    }

    public void Save(string path)
    {
        var json = new JsonObject
        {
            ["version"] = FileVersion,
            ["member"] = Member.Encode(),
            ["identitySecret"] = _identity.Encode(),
        };
        if (_share is not null)
            json["shareSecret"] = _share.Encode();
        ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(json));
        FirstStart.Write(MarkOf(_file = path));
    }

    /// <summary>Writes the key file of this owner's replica on a chain. For a threshold scheme, the ceremony has written it.</summary>
    public void SaveReplicaKey(string path, EpochTerms terms, Validator validator)
    {
        if (_share is not null)
        {
            if (!File.Exists(path))
            {
                var suite = SignatureSuites.Get(terms.Signatures);
                SaveWithMark(path, new ReplicaKeys(terms.ChainId, suite, validator.Replica, _identity, _share));
            }
        }
        else if (!File.Exists(path) && terms.Observers.Contains(validator))
        {
            var suite = SignatureSuites.Get(terms.Signatures);
            SaveWithMark(path, ReplicaKeys.CreateOutsideGroup(terms.ChainId, suite, validator.Replica, IdentitySecret));
        }
        else if (!File.Exists(path))
        {
            throw new ConfigurationProblemException(
                $"{path} is missing: the chain's share keys come from no key ceremony that you have finished in this folder");
        }

        if (!ReplicaKeyFile.Read(path, terms.ChainId, terms.Signatures, Pkcs11Hsm.Shared).HasKeysOf(validator))
            throw new ConfigurationProblemException($"{path}: the file has other keys than {validator.Replica}, and is never overwritten");
    }

    /// <summary>
    /// Renames a key file that has this key's secrets for another chain or replica, and returns its new path; otherwise null. A genesis
    /// file that is assembled again with other terms has another chain id.
    /// </summary>
    public string? SetAsideOtherKey(string path, ChainId chain, ReplicaId replica)
    {
        if (SeatIn(path) is not { } seat || seat == (chain, replica))
            return null;
        var aside = Path.Combine(Path.GetDirectoryName(path)!, $"replica-{seat.Replica.Index}.chain-{seat.Chain}.key");
        File.Move(path, aside, overwrite: SeatIn(aside) == seat);
        return aside;
    }

    private static string MarkOf(string keyFile) => $"{keyFile}.first-start";

    /// <summary>A replica's key can be derived again after a loss, so it gets no new <see cref="FirstStart"/>, but this key's.</summary>
    private void SaveWithMark(string path, ReplicaKeys keys)
    {
        ReplicaKeyFile.Save(path, keys);
        if (File.Exists(MarkOf(_file!)))
            File.Move(MarkOf(_file!), FirstStart.PathBeside(path, keys.Replica), overwrite: true);
    }

    /// <summary>Null unless the key file has this key's secrets.</summary>
    private (ChainId Chain, ReplicaId Replica)? SeatIn(string path)
    {
        if (_share is null || !File.Exists(path))
            return null;
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, ReplicaKeyFile.FileVersion);
        var chain = new ChainId(new Digest(fields.Bytes("chainId", Digest.Size)));
        return StoredKey.Read(fields, "identitySecret", Pkcs11Hsm.Shared).IsSameAs(_identity)
            && StoredKey.Read(fields, "shareSecret", Pkcs11Hsm.Shared).IsSameAs(_share)
                ? (chain, new ReplicaId(fields.Integer("replica", 0, EpochRules.MaxReplica)))
                : null;
    }
}
