using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The protocol, signatures and limits of a new chain. Unset properties have the defaults of <c>hotstuff keygen</c>.</summary>
public sealed record ChainOptions
{
    /// <summary>The chain that <c>hotstuff keygen</c> creates. A later release may give it newer formats.</summary>
    public static ChainOptions Default { get; } = new();

    /// <summary>The protocol variant, one of <see cref="ProtocolRules.Names"/>.</summary>
    /// <remarks><c>fast</c> is not the default, because one hung replica slows it down tenfold.</remarks>
    public string Protocol { get; init; } = "hotstuff2";

    /// <summary>The leader election, one of <see cref="LeaderElections.Names"/>; null for the default of <see cref="Protocol"/>.</summary>
    public string? Leaders { get; init; }

    /// <summary>The signature scheme, one of <see cref="SignatureSuites.Names"/>.</summary>
    public string Signatures { get; init; } = "ed25519";

    /// <summary>
    /// The limits and formats. To change a limit, write <c>ChainOptions.Default.Limits with { SnapshotBlocks = 100 }</c>, because
    /// <c>new ProtocolLimits()</c> selects the oldest formats.
    /// </summary>
    public ProtocolLimits Limits { get; init; } = new()
    {
        SignedCommands = true,
        BatchDigests = true,
        PagedCheckpoints = true,
        TypedFormat = ProtocolLimits.LatestTypedFormat,
    };

    /// <summary>
    /// The named owners; by default none. Each id is the public key of an authority, which the chain gets in addition to those in
    /// <see cref="Limits"/>. A name has 1 to 32 small letters, digits and hyphens, and starts with a letter.
    /// </summary>
    /// <remarks>These owners have no replicas, so the approvers of an epoch must vouch for their new keys.</remarks>
    public IReadOnlyList<ChainOwner> Owners { get; init; } = [];

    /// <summary>
    /// The version of the rules with which the chain begins, by default 1. Set it to your state machine's <c>LatestVersion</c>. A later
    /// version than 1 requires typed format 4.
    /// </summary>
    public int StateMachineVersion { get; init; } = 1;

    internal string Election => Leaders ?? LeaderElections.DefaultOf(Protocol);

    /// <summary>The <see cref="Limits"/> with the <see cref="Owners"/>.</summary>
    internal ProtocolLimits LimitsWithOwners() => OwnersFormat.AddTo(
        Limits, [.. from owner in Owners let id = owner.Id.ToLowerInvariant() select new ListedOwner(id, owner.Name, [id], [])]);
}
