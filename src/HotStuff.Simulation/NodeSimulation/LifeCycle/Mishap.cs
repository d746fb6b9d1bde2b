namespace HotStuff.NodeSimulation;

/// <summary>What happens between the backup and the loss of a <see cref="Disaster"/>, besides the clients' work.</summary>
internal enum Mishap
{
    None,

    /// <summary>An epoch begins, and no copy of it survives.</summary>
    LostEpoch,

    /// <summary>The chain is lost and restored already, and the owners have only the same backup afterwards.</summary>
    RepeatedRestore,

    /// <summary>The owners approve a restore that turns out to be unnecessary, and a hostile member keeps the approvals.</summary>
    WithdrawnRestore,
}
