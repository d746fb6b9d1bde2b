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

    internal string Election => Leaders ?? LeaderElections.DefaultOf(Protocol);
}
