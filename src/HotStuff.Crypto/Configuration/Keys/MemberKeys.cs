using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The next epoch's validators, with centrally generated keys.</summary>
/// <param name="Validators">All validators of the next epoch.</param>
/// <param name="Commitments">Group commitments; null if the scheme has none.</param>
/// <param name="Keys">Keys of new and rotated replicas.</param>
/// <param name="Shares">
/// New threshold shares of the other replicas. These replicas keep their identity keys, which the dealer does not know.
/// </param>
internal sealed record MemberKeys(
    ImmutableArray<Validator> Validators,
    IReadOnlyList<string>? Commitments,
    IReadOnlyList<ReplicaKeys> Keys,
    IReadOnlyList<ShareSecret> Shares)
{
    public static MemberKeys Make(
        EpochConfiguration current,
        IReadOnlyCollection<Validator> staying,
        IReadOnlyCollection<(ReplicaId Replica, ReplicaAddress Address)> renewed,
        HsmToken? token = null)
    {
        var suite = SignatureSuites.Get(current.Signatures);
        if (!suite.HasCommitments)
        {
            var made = renewed.Select(one => Marked(ReplicaKeys.Generate(current.ChainId, suite, one.Replica, token))).ToList();
            return new MemberKeys([.. staying, .. made.Zip(renewed, (keys, one) => keys.Describe(one.Address))], null, made, []);
        }

        ReplicaId[] members = [.. staying.Select(validator => validator.Replica).Concat(renewed.Select(one => one.Replica)).Order()];
        var group = suite.GenerateKeys(
            members.Length, new Committee(default, Epoch.Genesis, members.Length).Quorum, RandomNumberGenerator.GetBytes);
        var keys = renewed.Select(one => Marked(MakeKeys(one.Replica))).ToList();
        return new MemberKeys(
            [
                .. staying.Select(validator => validator with { ShareKey = group.ShareKeys[Of(validator.Replica)] }),
                .. keys.Zip(renewed, (made, one) => made.Describe(one.Address)),
            ],
            group.Commitments,
            keys,
            [.. staying.Select(validator => new ShareSecret(current.ChainId, validator.Replica, group.Secrets[Of(validator.Replica)]))]);

        ReplicaKeys Marked(ReplicaKeys made) => current.FindNode(made.Replica) is null ? made.OfNewReplica() : made;

        int Of(ReplicaId replica) => Array.IndexOf(members, replica);

        ReplicaKeys MakeKeys(ReplicaId replica) =>
            new(current.ChainId, suite, replica, RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize), group.Secrets[Of(replica)]);
    }
}

/// <summary>A dealt 32-byte private share key, for a replica that keeps its identity key.</summary>
internal sealed record ShareSecret(ChainId Chain, ReplicaId Replica, byte[] Secret)
{
    private const int FileVersion = 1;
    private const int MaxFileBytes = 16 * 1024;

    public void Save(string path) => ConfigurationFile.CreateSecret(path, GenesisFile.ToBytes(new JsonObject
    {
        ["version"] = FileVersion,
        ["chainId"] = Chain.Hash.ToString(),
        ["replica"] = Replica.Index,
        ["shareSecret"] = Convert.ToHexStringLower(Secret),
    }));

    public static ShareSecret Load(string path, ChainId chain, ReplicaId replica)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var given = fields.Text("chainId");
        if (!given.Equals(chain.Hash.ToString(), StringComparison.OrdinalIgnoreCase))
            throw fields.Problem("chainId", GivenText.Shown(given), $"{chain.Hash}");
        fields.Integer("replica", replica.Index, replica.Index);
        var secret = fields.Secret("shareSecret", Ed25519Keys.SecretSize);
        fields.NoOthers();
        return new ShareSecret(chain, replica, secret);
    }

    /// <summary>Omits the secret.</summary>
    public override string ToString() => $"share key of {Replica} on {Chain}";
}
