using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// The next epoch before its key ceremony. The plan lacks share keys, approvals and the identity keys of new replicas. If it contains the
/// current commitments, the same replicas refresh their shares; otherwise the group gets a new key.
/// </summary>
internal sealed record EpochPlan(EpochTerms Terms)
{
    public bool IsRefresh => !Terms.Commitments.IsEmpty;

    public Committee Committee { get; } = new(default, Terms.Epoch, [.. Terms.Validators.Select(validator => validator.Replica)]);

    public Digest Digest => Digest.Of(GenesisFile.ToBytes(Encode()));

    /// <summary>Strips a draft's placeholder keys. Joining replicas generate their own identity keys.</summary>
    public static EpochPlan Of(EpochConfiguration draft, IReadOnlyCollection<ReplicaId> joining, bool refresh) => new(draft.Terms with
    {
        Validators =
        [
            .. draft.Validators.Select(validator => validator with
            {
                ShareKey = "",
                IdentityKey = joining.Contains(validator.Replica) ? "" : validator.IdentityKey,
            }),
        ],
        Commitments = refresh ? draft.Commitments : [],
    });

    /// <summary>Reads and validates a plan; null if the file already has share keys.</summary>
    public static EpochPlan? Load(string path)
    {
        var fields = JsonFields.Parse(path, ConfigurationFile.Read(path, NextEpoch.MaxFileBytes), FileKind.Epoch);
        if (EpochFile.DecodeTerms(fields).Validators.Any(validator => validator.ShareKey.Length > 0))
            return null;
        var plan = Decode(fields);
        plan.Check(path);
        return plan;
    }

    /// <summary>
    /// Decodes a plan without the validation of <see cref="Load"/>: other operators' plans are accepted only if they equal the local one.
    /// </summary>
    public static EpochPlan Decode(JsonFields fields)
    {
        var terms = EpochFile.DecodeTerms(fields);
        fields.NoOthers();
        for (var i = 0; i < terms.Validators.Length; i++)
        {
            var replica = terms.Validators[i].Replica;
            if (terms.Validators[i].ShareKey.Length > 0 || (i > 0 && replica.Index <= terms.Validators[i - 1].Replica.Index))
                throw fields.Problem($"validators[{i}]", $"{replica}", "replicas in ascending order, without share keys");
        }

        return new EpochPlan(terms);
    }

    public JsonObject Encode()
    {
        var json = GenesisFile.Encode(Terms);
        json["commitments"] = GenesisFile.Texts(Terms.Commitments);
        return json;
    }

    public void Save(string path) => ConfigurationFile.Replace(path, GenesisFile.ToBytes(Encode()));

    public Validator Find(ReplicaId replica) => Committee.PositionOf(replica) is var position and >= 0
        ? Terms.Validators[position]
        : throw new ConfigurationProblemException(
            $"{replica} is not a validator of epoch {Terms.Epoch.Number}; allowed: {string.Join(", ", Committee.Validators)}");

    private void Check(string source)
    {
        GenesisRules.CheckTerms(source, Terms.Chain, Terms.Protocol, Terms.Leaders, Terms.Signatures, Terms.Limits);
        if (Terms.Signatures != CeremonyTerms.Signatures)
            throw ConfigurationProblemException.Of(source, "signatures", Terms.Signatures, CeremonyTerms.Signatures);
        if (Terms.Validators.Length > CeremonyTerms.MaxReplicas)
            throw ConfigurationProblemException.Of(
                source, "validators", $"a list of {Terms.Validators.Length}", $"a list of 1 to {CeremonyTerms.MaxReplicas}");
        var isGroup = Committee.Quorum > 1 && Terms.Commitments.Length == Committee.Quorum
            && Terms.Commitments.All(key => BlsKeyText.TryRead(key) is not null);
        if (IsRefresh && !isGroup)
            throw ConfigurationProblemException.Of(source, "commitments", "something else", "those of the current epoch, two or more");

        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        var endpoints = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < Terms.Validators.Length; i++)
        {
            var validator = Terms.Validators[i];
            if (validator.IdentityKey.Length > 0)
                GenesisRules.CheckIdentityKey(source, $"validators[{i}].identityKey", validator.IdentityKey, keys);
            GenesisRules.CheckAddress(source, $"validators[{i}]", validator.Address, endpoints);
        }

        GenesisRules.CheckObservers(source, Terms, keys, endpoints);
    }
}
