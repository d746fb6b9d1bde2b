namespace HotStuff.NodeSimulation;

/// <summary>What the owners have after a <see cref="Disaster"/> besides an old backup, and what they do with it.</summary>
[Flags]
internal enum Survivors
{
    /// <summary>They restore the backup, and take no copy from a hostile member.</summary>
    None = 0,

    Archive = 1,

    DataDirectory = 2,

    /// <summary>An observer that is still running.</summary>
    Observer = 4,

    /// <summary>They leave the backup out, unless it has blocks that the other copies cannot restore.</summary>
    WithoutBackup = 8,

    /// <summary>They give up some of the blocks that the copies prove.</summary>
    EarlierHeight = 16,

    /// <summary>All that a seed may choose.</summary>
    All = 31,

    /// <summary>The data directories and archives survive on all machines, not only on one.</summary>
    Everywhere = 32,
}
