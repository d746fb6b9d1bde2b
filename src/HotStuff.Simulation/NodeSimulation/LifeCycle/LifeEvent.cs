namespace HotStuff.NodeSimulation;

/// <summary>What the owners of a chain do to it over the years.</summary>
internal enum LifeEvent
{
    Protocol,
    Limits,
    KeyRotation,
    Admission,
    Replacement,
    Move,
    Observers,
    Upgrade,
    Backup,

    /// <summary>All disks are lost, and the chain is restored from a backup.</summary>
    Disaster,

    /// <summary>All machines lose their power and their last writes, and the chain is restored from their data directories.</summary>
    Salvage,
}
