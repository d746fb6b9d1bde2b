using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Metadata of a query that a replica answers without consensus.</summary>
public readonly record struct QueryContext
{
    /// <summary>The client's rights on chains with authorities; otherwise null.</summary>
    public ClientGrant? Grant { get; init; }

    /// <inheritdoc cref="CommandContext.ListOwners"/>
    public IReadOnlyList<ChainOwner> ListOwners() => (EpochOwners ?? EpochOwners.None).Current;

    internal EpochOwners? EpochOwners { get; init; }

    /// <summary>The version of the rules in the genesis file; 0 without one.</summary>
    internal int FirstVersion { get; init; }

    /// <summary>Whether the chain has <see cref="UserNames"/>.</summary>
    internal bool UsersHaveMembers { get; init; }

    /// <inheritdoc cref="ChainFormat.SeparatesAuthorities"/>
    internal bool SeparatesAuthorities { get; init; }
}
