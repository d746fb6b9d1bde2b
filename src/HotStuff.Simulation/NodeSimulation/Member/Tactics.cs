namespace HotStuff.NodeSimulation;

/// <summary>What a <see cref="HostileMember"/> does. A seed chooses only some, because one can hide the effect of another.</summary>
[Flags]
internal enum Tactics
{
    None = 0,

    /// <summary>Answers peers that catch up, backups and proofs from an old disk.</summary>
    OldCheckpoints = 1,

    /// <summary>Forwards the clients' batches on its old disks.</summary>
    OldBatches = 2,

    /// <summary>Repeats proposals, votes and certificates of earlier epochs and histories.</summary>
    OldMessages = 4,

    /// <summary>Runs on its old disk when a restored chain starts.</summary>
    OldDisk = 8,

    /// <summary>Holds authenticated, idle connections to the consensus ports.</summary>
    Connections = 16,

    /// <summary>Submits drafts with new replicas, which only it has approved.</summary>
    Guests = 32,

    /// <summary>Signs address notices with every key that it has, also for the far future.</summary>
    Notices = 64,

    /// <summary>Asks the other owners to approve extreme limits.</summary>
    ExtremeDrafts = 128,

    /// <summary>On a chain with authorities, tries a <see cref="NodeSimulation.Takeover"/> with every epoch.</summary>
    Takeover = 256,

    /// <summary>All that a seed may choose.</summary>
    All = 511,

    /// <summary>Adds invented and repeated approvals to each approved change, and submits it first. Only scenarios choose this.</summary>
    Padding = 512,
}
