using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>
/// The validated terms on which owners are asked to run replicas: a genesis file with its founders' member files, or an epoch file. With a
/// threshold scheme, the terms lack share keys until the key ceremony.
/// </summary>
internal sealed class ChainOffer
{
    private ChainOffer(EpochTerms terms, IReadOnlyList<Member> founders)
    {
        Terms = terms;
        Founders = founders;
    }

    public EpochTerms Terms { get; }

    /// <summary>In replica order. Empty for an epoch, and for a genesis file that was not assembled from member files.</summary>
    public IReadOnlyList<Member> Founders { get; }

    public bool IsGenesis => Terms.Epoch == Epoch.Genesis;

    public bool NeedsCeremony => LacksShareKeys(Terms);

    /// <summary>
    /// What the owners compare. Unlike the chain id, it also covers names, hosts and ports. For an epoch, it is the approved digest.
    /// </summary>
    public string Fingerprint => IsGenesis
        ? CommandLine.Fingerprint.Of([.. "hotstuff/fingerprint/1"u8, .. JsonSerializer.SerializeToUtf8Bytes(Encode())])
        : Digest.Of(EpochFile.Canonical(Terms)).ToString();

    public CeremonyTerms CeremonyTerms => IsGenesis
        ? new CeremonyTerms(Terms.Chain, Terms.Validators.Length, Terms.Protocol, Terms.Leaders, Terms.Limits)
        {
            FirstVersion = Terms.StateMachineVersion,
        }
        : CeremonyTerms.Of(new EpochPlan(Terms));

    /// <summary>Numbers the members by name, so that the same members and terms give the same file, whoever assembles it.</summary>
    public static ChainOffer Assemble(
        string source, IEnumerable<Member> members, string chain, string protocol, string leaders, ProtocolLimits limits, int version = 1)
    {
        Member[] founders = [.. members.OrderBy(member => member.Name, StringComparer.Ordinal)];
        var validators = founders.Select((member, i) => member.As(new ReplicaId(i)));
        limits = limits with { Owners = OwnersOf(founders) };
        var terms = new EpochTerms(chain, protocol, leaders, founders[0].Signatures, limits, [.. validators], []);
        return Of(source, terms with { StateMachineVersion = version }, founders);
    }

    public static ChainOffer Of(NextEpoch next) => new(next.Configuration.Terms, []);

    /// <exception cref="ConfigurationProblemException">The terms are invalid, or differ from what a founder signed.</exception>
    public static ChainOffer Of(string source, EpochTerms terms, IReadOnlyList<Member> founders)
    {
        terms = terms.Normalized();
        if (founders.Count > 0)
            CheckFounders(source, terms, founders);
        if (founders.Count == 0 || !LacksShareKeys(terms))
            return new ChainOffer(new Genesis(source, terms).Terms, founders);

        var offer = new ChainOffer(terms, founders);
        offer.CheckBeforeCeremony(source);
        return offer;
    }

    public static ChainOffer Load(string path)
    {
        var fields = JsonFields.Parse(path, ConfigurationFile.Read(path, Genesis.MaxFileBytes), FileKind.Offer);
        if (fields.Has("epoch"))
            return EpochPlan.Load(path) is { } plan ? new ChainOffer(plan.Terms, []) : Of(NextEpoch.Load(path));
        var terms = GenesisFile.DecodeTerms(fields, Committee.MaxSize - 1);
        var members = fields.Has(GenesisFile.Members) ? fields.Objects(GenesisFile.Members, 1, Committee.MaxSize) : [];
        fields.NoOthers();
        return Of(path, terms, [.. members.Select(Member.Decode)]);
    }

    /// <summary>Finds a member's replica, and requires that the terms describe it as the member did.</summary>
    public Validator SeatOf(string source, Member member)
    {
        var validator = Terms.Nodes.FirstOrDefault(one => one.IdentityKey == member.IdentityKey)
            ?? throw new ConfigurationProblemException($"{source}: no replica has the key of {member.Name}; tell the other members");
        member.RequireUnchanged(source, Terms, validator);
        return validator;
    }

    /// <summary>The text of a genesis file.</summary>
    public byte[] ToBytes() => GenesisFile.ToBytes(Encode());

    private static bool LacksShareKeys(EpochTerms terms) =>
        terms.Signatures == CeremonyTerms.Signatures && terms.Validators.All(validator => validator.ShareKey.Length == 0);

    private static OwnerList OwnersOf(IEnumerable<Member> founders) =>
        new(UnverifiedMember.AsFounders(founders.Select(UnverifiedMember.Of)));

    private static void CheckFounders(string source, EpochTerms terms, IReadOnlyList<Member> founders)
    {
        if (founders.Count != terms.Validators.Length)
            throw new ConfigurationProblemException($"{source}: {terms.Validators.Length} replicas, but {founders.Count} member files");
        if (founders.CountBy(member => member.Name).FirstOrDefault(name => name.Value > 1) is { Key: { } twice })
            throw new ConfigurationProblemException($"{source}: several members have the name {twice}");
        if (founders.Where(member => member.Authority is not null).CountBy(member => member.Authority!).Any(key => key.Value > 1))
            throw new ConfigurationProblemException($"{source}: several members have the same authority");
        foreach (var (member, validator) in founders.Zip(terms.Validators))
        {
            member.RequireUnchanged(source, terms, validator);
            member.RequireReachableFrom(terms.Validators);
        }

        // A chain that was founded before typed format 3 has no list.
        if (!terms.Limits.Owners.Equals(terms.Limits.TypedFormat < 3 ? OwnerList.Empty : OwnersOf(founders)))
            throw new ConfigurationProblemException($"{source}: the list of owners does not match the member files");

        // No epoch could repair these two.
        if (!terms.Limits.SignedCommands)
            throw new ConfigurationProblemException($"{source}: clients would not sign their commands, so any member could forge them");
        if (EpochRules.NoRoom(EpochFile.EncodedBytes(terms), terms.Limits) is { } tooSmall)
            throw new ConfigurationProblemException($"{source}: with these limits the chain could never be changed: {tooSmall}");
    }

    private void CheckBeforeCeremony(string source)
    {
        CeremonyTerms.Check(source);
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        var endpoints = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (i, validator) in Terms.Validators.Index())
        {
            if (validator.Replica.Index != i)
                throw ConfigurationProblemException.Of(source, $"validators[{i}].index", $"{validator.Replica.Index}", $"{i}");
            GenesisRules.CheckIdentityKey(source, $"validators[{i}].identityKey", validator.IdentityKey, keys);
            GenesisRules.CheckAddress(source, $"validators[{i}]", validator.Address, endpoints);
        }
    }

    private JsonObject Encode()
    {
        var json = GenesisFile.Encode(Terms);
        if (NeedsCeremony)
            json["commitments"] = new JsonArray();
        if (Founders.Count > 0)
            json[GenesisFile.Members] = new JsonArray([.. Founders.Select(member => member.Encode())]);
        return json;
    }
}
