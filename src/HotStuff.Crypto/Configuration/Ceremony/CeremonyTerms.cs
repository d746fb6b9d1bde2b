using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Parameters agreed before the ceremony: the genesis without its validators.</summary>
/// <param name="Chain">The chain's name.</param>
/// <param name="Replicas">The number of validators, 1 to <see cref="MaxReplicas"/>.</param>
/// <param name="Protocol">One of <see cref="ProtocolRules.Names"/>.</param>
/// <param name="Leaders">One of <see cref="LeaderElections.Names"/>.</param>
/// <param name="Limits">The protocol limits.</param>
internal sealed record CeremonyTerms(string Chain, int Replicas, string Protocol, string Leaders, ProtocolLimits Limits)
{
    /// <summary>
    /// The signature scheme that the ceremony generates keys for. Without a ceremony, this scheme needs a trusted dealer.
    /// </summary>
    public const string Signatures = BlsThresholdScheme.SchemeName;

    /// <summary>Maximum committee size.</summary>
    public const int MaxReplicas = ThresholdKeys.MaxParticipants;

    /// <summary>The planned epoch; null for a new chain.</summary>
    internal EpochPlan? Next { get; init; }

    /// <summary>The version of the rules with which a new chain begins.</summary>
    internal int FirstVersion { get; init; } = 1;

    internal Committee Committee => Next?.Committee ?? Committee.Of(Protocol, Replicas);

    /// <summary>Member list for error messages.</summary>
    internal string Members => Next is null ? $"0 to {Replicas - 1}" : string.Join(", ", Committee.Validators.Select(id => id.Index));

    /// <summary>Coefficients per polynomial, so that a quorum of shares determines it. A refresh omits the zero constant term.</summary>
    internal int Coefficients => Next is { IsRefresh: true } ? Committee.Quorum - 1 : Committee.Quorum;

    internal static CeremonyTerms Of(EpochPlan next) =>
        new(next.Terms.Chain, next.Terms.Validators.Length, next.Terms.Protocol, next.Terms.Leaders, next.Terms.Limits) { Next = next };

    internal void Check(string source)
    {
        GenesisRules.CheckTerms(source, Chain, Protocol, Leaders, Signatures, Limits);
        GenesisRules.CheckFirstVersion(source, FirstVersion, Limits);
        if (Next is null)
            GenesisRules.CheckOwnersReplicas(source, Limits, Replicas);
        if (Replicas is < 1 or > MaxReplicas)
            throw ConfigurationProblemException.Of(source, "replicas", $"{Replicas}", $"1 to {MaxReplicas}");
    }

    /// <summary>Compares with this operator's own terms. Errors name <paramref name="source"/>.</summary>
    /// <exception cref="ConfigurationProblemException">A term differs.</exception>
    public void CheckAgainst(string source, CeremonyTerms agreed)
    {
        foreach (var (given, expected) in Fields().Zip(agreed.Fields()))
        {
            if (given != expected)
                throw ConfigurationProblemException.Of(
                    source, given.Key, given.Value, $"{expected.Value}, as in this operator's own enrolment");
        }
    }

    private IEnumerable<(string Key, string Value)> Fields() =>
    [
        ("chain", Chain), ("replicas", $"{Replicas}"), ("protocol", Protocol), ("leaders", Leaders),
        .. ProtocolLimits.Ranges.Keys.Append("storageQuota").Append("responseQuota").Append("historyQuota")
            .Select(key => ($"limits.{key}", $"{GenesisFile.Encode(Limits)[key] ?? "none"}")),
        ("blocks", Limits.BatchDigests ? $"{GenesisFile.BlockVersion}" : "none"),
        ("checkpoints", Limits.PagedCheckpoints ? GenesisFile.Pages : GenesisFile.Whole),
        ("typedFormat", $"{Limits.TypedFormat}"),
        ("clients", Limits.Authorities is { } authorities ? $"{authorities}" : Limits.SignedCommands ? GenesisFile.OpenToClients : "none"),
        ("stateMachine", Limits.StateMachine ?? "not named"),
        (GenesisFile.StateMachineVersion, $"{FirstVersion}"),
        (OwnersFormat.Key, Limits.Owners.IsEmpty ? "none" : $"{OwnersFormat.DigestOf(Limits.Owners)}"),
        ("next", Next?.Digest.ToString() ?? "none"),
    ];
}
