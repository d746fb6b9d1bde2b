namespace HotStuff.Consensus;

/// <summary>Kinds of replica activity.</summary>
internal enum OccurrenceKind
{
    /// <summary>Entered a view by QC.</summary>
    Entered,

    /// <summary>Entered a view by TC.</summary>
    ViewChanged,

    /// <summary>Started in this view.</summary>
    Started,

    /// <summary>Proposed a block.</summary>
    Proposed,

    /// <summary>Received a proposal.</summary>
    ProposalHeard,

    /// <summary>Voted.</summary>
    Voted,

    /// <summary>Received a vote.</summary>
    VoteHeard,

    /// <summary>Formed a QC.</summary>
    Certified,

    /// <summary>Timed out.</summary>
    TimedOut,

    /// <summary>Sent a complaint.</summary>
    Complained,

    /// <summary>Received a complaint.</summary>
    ComplaintHeard,

    /// <summary>Formed a TC.</summary>
    GaveUp,

    /// <summary>Locked a block.</summary>
    Locked,

    /// <summary>Committed blocks.</summary>
    Committed,

    /// <summary>Rejected an input.</summary>
    Refused,

    /// <summary>Found an equivocation.</summary>
    Accused,
}

/// <summary>One replica action, for display.</summary>
/// <param name="Kind">The action.</param>
/// <param name="View">Its view.</param>
/// <param name="Other">Leader, recipient, sender or culprit; null for none or all.</param>
/// <param name="Block">Its block, if any.</param>
/// <param name="Parent">A proposal's parent, otherwise null.</param>
/// <param name="Height">Block height; 0 if unknown.</param>
/// <param name="Count">Proposed or committed commands, otherwise 0.</param>
/// <param name="Phase">Vote or certificate phase, otherwise generic.</param>
internal readonly record struct Occurrence(
    OccurrenceKind Kind,
    View View,
    ReplicaId? Other = null,
    BlockId? Block = null,
    BlockId? Parent = null,
    Height Height = default,
    int Count = 0,
    Phase Phase = Phase.Generic);
