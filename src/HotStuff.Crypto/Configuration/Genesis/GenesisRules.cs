using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Validates the terms of a genesis or a later epoch, and computes the chain id.</summary>
internal static class GenesisRules
{
    private const int MaxName = 64;
    private const int MinOneRoundReplicas = 4;

    public static void Check(string source, EpochTerms terms)
    {
        var validators = terms.Validators;
        CheckTerms(source, terms.Chain, terms.Protocol, terms.Leaders, terms.Signatures, terms.Limits);
        CheckSize(source, terms.Protocol, validators.Length);
        if (validators.Length is 0 or > Committee.MaxSize)
            throw ConfigurationProblemException.Of(
                source, "validators", $"a list of {validators.Length}", $"a list of 1 to {Committee.MaxSize}");

        var suite = SignatureSuites.Get(terms.Signatures);
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        var endpoints = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < validators.Length; i++)
        {
            var (validator, at) = (validators[i], $"validators[{i}]");
            if (AllowedIndex(terms, i) is { } allowed)
                throw ConfigurationProblemException.Of(source, $"{at}.index", $"{validator.Replica.Index}", allowed);
            CheckIdentityKey(source, $"{at}.identityKey", validator.IdentityKey, keys);
            if (!suite.IsShareKey(validator.ShareKey))
                throw Wrong(source, $"{at}.shareKey", validator.ShareKey, $"a public key of {suite.Name}, {suite.ShareKeyForm}");
            CheckDistinct(source, keys, $"{at}.shareKey", validator.ShareKey);
            CheckAddress(source, at, validator.Address, endpoints);
        }

        CheckObservers(source, terms, keys, endpoints);
        CheckOwnersReplicas(source, terms.Limits, terms.NextReplica);
        var quorum = Committee.Of(terms.Protocol, validators.Length).Quorum;
        if (suite.CommitmentProblem(quorum, [.. validators.Select(validator => validator.ShareKey)], terms.Commitments) is { } wrong)
            throw new ConfigurationProblemException($"{source}: commitments are {wrong}");
    }

    /// <summary>Requires valid observers, with none of the given keys and endpoints of the validators.</summary>
    public static void CheckObservers(
        string source, EpochTerms terms, Dictionary<string, string> keys, Dictionary<string, string> endpoints)
    {
        if (terms.Observers.Length is > ObserverNodes.Max and var count)
            throw ConfigurationProblemException.Of(source, "observers", $"a list of {count}", $"up to {ObserverNodes.Max}");

        var suite = SignatureSuites.Get(terms.Signatures);
        var min = 0;
        foreach (var (i, observer) in terms.Observers.Index())
        {
            var (index, at) = (observer.Replica.Index, $"observers[{i}]");
            if (index < min || index >= terms.NextReplica || terms.Validators.Any(validator => validator.Replica == observer.Replica))
            {
                throw ConfigurationProblemException.Of(
                    source, $"{at}.index", $"{index}", $"{min} to {terms.NextReplica - 1}, in ascending order, and no validator's number");
            }

            min = index + 1;
            CheckIdentityKey(source, $"{at}.identityKey", observer.IdentityKey, keys);
            if (suite.HasCommitments && observer.ShareKey.Length > 0)
                throw Wrong(source, $"{at}.shareKey", observer.ShareKey, "an empty text, because observers get no share of the group key");
            if (!suite.HasCommitments && !suite.IsShareKey(observer.ShareKey))
                throw Wrong(source, $"{at}.shareKey", observer.ShareKey, $"a public key of {suite.Name}, {suite.ShareKeyForm}");
            if (!suite.HasCommitments)
                CheckDistinct(source, keys, $"{at}.shareKey", observer.ShareKey);
            CheckAddress(source, at, observer.Address, endpoints);
        }
    }

    /// <summary>Validates everything except the validators.</summary>
    public static void CheckTerms(string source, string chain, string protocol, string leaders, string signatures, ProtocolLimits limits)
    {
        if (chain.Length is 0 or > MaxName || !chain.All(IsNameCharacter))
            throw Wrong(source, "chain", chain, $"1 to {MaxName} letters, digits, dots, hyphens and underscores");

        CheckName(source, "protocol", protocol, ProtocolRules.Names);
        CheckName(source, "leaders", leaders, LeaderElections.Names);
        CheckName(source, "signatures", signatures, SignatureSuites.Names);
        if (limits.StateMachine is { } machine && !MachineNames.IsValid(machine))
            throw Wrong(source, "stateMachine", machine, MachineNames.Allowed);
        if (limits.Problem() is { } problem)
            throw new ConfigurationProblemException($"{source}: limits.{problem}");
        OldFormatLimits.CheckQuotas(source, limits);
        // With one quota for all, any client could lock the others out.
        if (limits is { HistoryQuota: not null, Authorities: null })
            throw new ConfigurationProblemException($"{source}: limits.historyQuota needs authorities, which tell the members apart");
        if (OwnersFormat.Problem(limits) is { } ambiguous)
            throw new ConfigurationProblemException($"{source}: owners: {ambiguous}");
        if (ProtocolRules.ResilienceOf(protocol) == Resilience.OneFifth)
            CheckOneRound(source, protocol, leaders, signatures);
    }

    /// <summary>Validates the version of the rules with which a new chain begins.</summary>
    public static void CheckFirstVersion(string source, int version, ProtocolLimits limits)
    {
        if (version < 1)
            throw ConfigurationProblemException.Of(source, "stateMachineVersion", $"{version}", "1 or more");
        if (version > 1 && MachineNames.IsBuiltIn(limits.StateMachine))
            throw ConfigurationProblemException.Of(source, "stateMachineVersion", $"{version}", "1 with a built-in state machine");
        OldFormatLimits.CheckFirstVersion(source, version, limits);
    }

    public static void CheckOwnersReplicas(string source, ProtocolLimits limits, int nextReplica)
    {
        if (limits.Owners.All.FirstOrDefault(owner => owner.Replicas.Any(replica => replica.Index >= nextReplica)) is { } early)
            throw new ConfigurationProblemException($"{source}: owners: {early.Name} has a replica that does not exist yet");
    }

    public static void CheckSize(string source, string protocol, int validators)
    {
        if (AllowedInsteadOf(protocol, validators) is { } allowed)
            throw ConfigurationProblemException.Of(source, "validators", $"a list of {validators}", allowed);
    }

    /// <summary>Describes the protocol's allowed committee sizes; null if this size is allowed.</summary>
    public static string? AllowedInsteadOf(string protocol, int validators) =>
        ProtocolRules.ResilienceOf(protocol) == Resilience.OneFifth
        && validators is < MinOneRoundReplicas or > StatusCertificate.MaxCommittee
            ? $"{MinOneRoundReplicas} to {StatusCertificate.MaxCommittee} with the protocol {protocol}"
            : null;

    private static void CheckOneRound(string source, string protocol, string leaders, string signatures)
    {
        if (signatures == BlsThresholdScheme.SchemeName)
        {
            throw ConfigurationProblemException.Of(
                source,
                "signatures",
                signatures,
                $"ed25519 and bls-multi, because with {protocol} every replica builds each certificate itself, "
                + "and a threshold signature takes longer than the round that is saved");
        }

        if (leaders != LeaderElections.DefaultOf(protocol))
        {
            throw ConfigurationProblemException.Of(
                source,
                "leaders",
                leaders,
                $"{LeaderElections.DefaultOf(protocol)}, because {protocol} needs a single leader for each view, however the view starts");
        }
    }

    /// <summary>Requires a valid, unique key and adds it to <paramref name="keys"/>.</summary>
    public static void CheckIdentityKey(string source, string key, string identityKey, Dictionary<string, string> keys)
    {
        if (!Ed25519PublicKeys.IsKey(identityKey))
            throw Wrong(source, key, identityKey, $"an Ed25519 public key, {Ed25519PublicKeys.Allowed}");
        CheckDistinct(source, keys, key, identityKey);
    }

    /// <summary>Requires valid, unique endpoints and adds them to <paramref name="endpoints"/>.</summary>
    public static void CheckAddress(string source, string at, ReplicaAddress address, Dictionary<string, string> endpoints)
    {
        if (!HostNames.TryParse(address.Host, out _, out var problem))
        {
            throw ConfigurationProblemException.Of(
                source, $"{at}.host", $"\"{GivenText.Shown(address.Host)}\"{(problem is null ? "" : $", {problem}")}", HostNames.Allowed);
        }

        foreach (var (key, port) in GenesisFile.PortKeys(address.Ports))
        {
            if (port is < 1 or > 65535)
                throw ConfigurationProblemException.Of(source, $"{at}.{key}", $"{port}", "1 to 65535");
            CheckDistinct(source, endpoints, $"{at}.{key}", address.At(port));
        }
    }

    public static ChainId ChainIdOf(EpochTerms genesis)
    {
        string[] names =
        [
            genesis.Chain, genesis.Protocol, genesis.Leaders, genesis.Signatures,
            .. genesis.Limits.SignedCommands ? [GenesisFile.OpenToClients] : (string[])[]
        ];
        var authorities = genesis.Limits.Authorities?.Keys ?? [];
        var size = 192 + (authorities.Length * (2 + Ed25519PublicKeys.KeySize)) + names.Sum(name => 2 + name.Length)
            + genesis.Validators.Sum(v => 4 + ((v.IdentityKey.Length + v.ShareKey.Length) / 2))
            + 4 + MachineNames.MaxLength + 3 + Digest.Size
            + genesis.Commitments.Sum(commitment => 2 + (commitment.Length / 2));
        var buffer = new byte[size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(
            !authorities.IsEmpty ? "hotstuff/genesis/3"u8
            : genesis.Limits.SignedCommands ? "hotstuff/genesis/2"u8 : "hotstuff/genesis/1"u8);
        foreach (var name in names)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(name));
        foreach (var authority in authorities)
            WriteBytes(ref writer, Convert.FromHexString(authority));
        writer.Int32(genesis.Limits.MaxBlockCommands);
        writer.Int32(genesis.Limits.MaxBlockBytes);
        writer.Int32(genesis.Limits.MaxCommandBytes);
        writer.Int32(genesis.Limits.ClientWindow);
        writer.Int32(genesis.Limits.MaxSessions);
        writer.Int32(genesis.Limits.SnapshotBlocks);
        writer.Int32(genesis.Limits.SnapshotBytes);
        writer.Int32(genesis.Validators.Length);
        foreach (var validator in genesis.Validators)
        {
            WriteBytes(ref writer, Convert.FromHexString(validator.IdentityKey));
            WriteBytes(ref writer, Convert.FromHexString(validator.ShareKey));
        }

        foreach (var commitment in genesis.Commitments)
            WriteBytes(ref writer, Convert.FromHexString(commitment));
        // No commitment is as short as the following markers, so the encoding stays unambiguous.
        if (genesis.Limits.PagedCheckpoints)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(GenesisFile.Pages));
        if (genesis.Limits.MaxResultBytes is { } results)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"r{results}")));
        if (genesis.Limits.StorageQuota is { } quota)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"q{quota}")));
        if (genesis.Limits.ResponseQuota is { } responses)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"i{responses}")));
        if (genesis.Limits.HistoryQuota is { } history)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"h{history}")));
        if (genesis.Limits.BatchDigests)
            WriteBytes(ref writer, "b3"u8.ToArray());
        if (genesis.Limits.TypedFormat > 1)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"t{genesis.Limits.TypedFormat}")));
        if (genesis.StateMachineVersion > 1)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes(FormattableString.Invariant($"v{genesis.StateMachineVersion}")));
        if (!genesis.Limits.Owners.IsEmpty)
            WriteBytes(ref writer, (byte[])[(byte)'o', .. OwnersFormat.DigestOf(genesis.Limits.Owners).ToArray()]);
        if (genesis.Limits.StateMachine is { } machine)
            WriteBytes(ref writer, Encoding.ASCII.GetBytes($"m:{machine}"));

        return new ChainId(Digest.Of(buffer.AsSpan(0, writer.Length)));
    }

    /// <summary>
    /// Describes the replica numbers that are allowed at a position in the validator list; null if the validator's number is allowed.
    /// </summary>
    private static string? AllowedIndex(EpochTerms terms, int position)
    {
        var index = terms.Validators[position].Replica.Index;
        if (terms.Epoch == Epoch.Genesis)
            return index == position ? null : $"{position}, the position in the list";
        var min = position == 0 ? 0 : terms.Validators[position - 1].Replica.Index + 1;
        return index >= min && index < terms.NextReplica ? null : $"{min} to {terms.NextReplica - 1}, in ascending order";
    }

    private static void CheckDistinct(string source, Dictionary<string, string> seen, string key, string value)
    {
        if (!seen.TryAdd(value, key))
            throw ConfigurationProblemException.Of(source, key, value, $"a unique value, and this one is already used by {seen[value]}");
    }

    private static void CheckName(string source, string key, string name, IEnumerable<string> names)
    {
        if (!names.Contains(name, StringComparer.Ordinal))
            throw Wrong(source, key, name, string.Join(", ", names));
    }

    private static ConfigurationProblemException Wrong(string source, string key, string given, string allowed) =>
        ConfigurationProblemException.Of(source, key, $"\"{GivenText.Shown(given)}\"", allowed);

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';

    private static void WriteBytes(ref CanonicalWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.UInt16((ushort)bytes.Length);
        writer.Bytes(bytes);
    }
}
