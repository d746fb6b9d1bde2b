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

    private readonly byte[]? _shareSecret;

    private MemberKey(Member member, byte[] identitySecret, byte[]? shareSecret)
    {
        Member = member;
        IdentitySecret = identitySecret;
        _shareSecret = shareSecret;
    }

    public Member Member { get; }

    public byte[] IdentitySecret { get; }

    public static MemberKey Create(string name, string signatures, ReplicaAddress address, ClientKey? authority)
    {
        var suite = SignatureSuites.Get(signatures);
        var identity = RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize);
        var share = suite.HasCommitments ? null : suite.GenerateKeys(1, 1, RandomNumberGenerator.GetBytes);
        var member = Member.Sign(name, signatures, address, identity, share?.ShareKeys[0] ?? "", authority);
        return new MemberKey(member, identity, share?.Secrets[0]);
    }

    public static MemberKey Load(string path)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var member = Member.Decode(fields.Object("member"));
        var identity = fields.Secret("identitySecret", Ed25519Keys.SecretSize);
        var share = member.ShareKey.Length > 0 ? fields.Secret("shareSecret", Ed25519Keys.SecretSize) : null;
        fields.NoOthers();
        return Ed25519Keys.PublicKeyOf(identity) == member.IdentityKey
            ? new MemberKey(member, identity, share)
            : throw fields.Problem("identitySecret", "the secret of a different key", "the secret of member.identityKey");
    }

    public void Save(string path)
    {
        var json = new JsonObject
        {
            ["version"] = FileVersion,
            ["member"] = Member.Encode(),
            ["identitySecret"] = Convert.ToHexStringLower(IdentitySecret),
        };
        if (_shareSecret is not null)
            json["shareSecret"] = Convert.ToHexStringLower(_shareSecret);
        ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(json));
    }

    /// <summary>Writes the key file of this owner's replica on a chain. For a threshold scheme, the ceremony has written it.</summary>
    public void SaveReplicaKey(string path, EpochTerms terms, Validator validator)
    {
        if (_shareSecret is not null)
        {
            // A genesis file that is assembled again with other terms has another chain id.
            if (File.Exists(path) && IsCopy(path, terms.ChainId, validator.Replica))
                File.Delete(path);
            if (!File.Exists(path))
            {
                var suite = SignatureSuites.Get(terms.Signatures);
                ReplicaKeyFile.Save(path, new ReplicaKeys(terms.ChainId, suite, validator.Replica, IdentitySecret, _shareSecret));
            }
        }
        else if (!File.Exists(path) && terms.Observers.Contains(validator))
        {
            var suite = SignatureSuites.Get(terms.Signatures);
            ReplicaKeyFile.Save(path, ReplicaKeys.CreateOutsideGroup(terms.ChainId, suite, validator.Replica, IdentitySecret));
        }
        else if (!File.Exists(path))
        {
            throw new ConfigurationProblemException(
                $"{path} is missing: the chain's share keys come from no key ceremony that you have finished in this folder");
        }

        if (!ReplicaKeyFile.Read(path, terms.ChainId, terms.Signatures).HasKeysOf(validator))
            throw new ConfigurationProblemException($"{path}: the file has other keys than {validator.Replica}, and is never overwritten");
    }

    /// <summary>Whether the key file has only this key's secrets, for another chain or replica, so that deleting it loses none.</summary>
    private bool IsCopy(string path, ChainId chain, ReplicaId replica)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, ReplicaKeyFile.FileVersion);
        return (fields.Text("chainId") != chain.Hash.ToString() || fields.Integer("replica", 0, EpochRules.MaxReplica) != replica.Index)
            && fields.Secret("identitySecret", Ed25519Keys.SecretSize).AsSpan().SequenceEqual(IdentitySecret)
            && fields.Secret("shareSecret", Ed25519Keys.SecretSize).AsSpan().SequenceEqual(_shareSecret);
    }
}
