namespace HotStuff.NodeSimulation;

/// <summary>The disk of an honest validator that neither restores nor approves after a <see cref="Disaster"/>.</summary>
internal enum Latecomer
{
    /// <summary>All honest validators take part.</summary>
    None,

    EmptyDisk,

    /// <summary>A copy of its data directory from before the backup, which has no lost block.</summary>
    OldDisk,
}
