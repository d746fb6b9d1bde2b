namespace HotStuff.StateMachine;

/// <summary>Metadata of a query that a replica answers without consensus.</summary>
public readonly record struct QueryContext
{
    /// <summary>The client's rights on chains with authorities; otherwise null.</summary>
    public ClientGrant? Grant { get; init; }

    /// <inheritdoc cref="Consensus.ChainFormat.SeparatesAuthorities"/>
    internal bool SeparatesAuthorities { get; init; }
}
