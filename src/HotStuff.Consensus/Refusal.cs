namespace HotStuff.Consensus;

/// <summary>Reason for rejecting an input. Rejections are normal: counted, never thrown.</summary>
internal enum Refusal
{
    /// <summary>Not a protocol message.</summary>
    Malformed,

    /// <summary>Another epoch.</summary>
    WrongEpoch,

    /// <summary>Sender or signer is not a validator.</summary>
    UnknownReplica,

    /// <summary>Invalid signature.</summary>
    BadSignature,

    /// <summary>A certificate has invalid signers or signatures.</summary>
    BadCertificate,

    /// <summary>The view is over.</summary>
    OldView,

    /// <summary>The proposer does not lead the view.</summary>
    WrongLeader,

    /// <summary>The previous view's certificate is missing.</summary>
    NoEntryCertificate,

    /// <summary>Height, view or justify do not fit the parent block.</summary>
    WrongParent,

    /// <summary>The block states wrong leader exclusions.</summary>
    WrongSuspensions,

    /// <summary>The block violates the lock (paper: safeNode) or the statuses.</summary>
    ConflictsWithLock,

    /// <summary>Already voted for another block.</summary>
    AlreadyVoted,

    /// <summary>Already complained about this view.</summary>
    AlreadyComplained,

    /// <summary>Recovery is incomplete.</summary>
    Remembering,

    /// <summary>The vote could contradict a lost record.</summary>
    BelowFloor,

    /// <summary>Malformed or oversized payload.</summary>
    BadPayload,

    /// <summary>Repeated statement.</summary>
    Duplicate,

    /// <summary>Contradicts the signer's earlier statement.</summary>
    Equivocation,

    /// <summary>Capacity exceeded.</summary>
    OverBound,

    /// <summary>Unrequested blocks.</summary>
    Unrequested,

    /// <summary>Commands that their client did not sign.</summary>
    UnsignedCommands,

    /// <summary>Commands past their expiry height.</summary>
    ExpiredCommands,

    /// <summary>The block's time is far ahead of the local clock.</summary>
    FromTheFuture,

    /// <summary>Commands above the closing block.</summary>
    EpochClosed,

    /// <summary>An epoch change is out of sequence or unapproved.</summary>
    UnapprovedChange,

    /// <summary>The block has commands, and its time is far behind the local clock.</summary>
    FromThePast,
}
