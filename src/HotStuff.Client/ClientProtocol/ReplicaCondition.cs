namespace HotStuff.Client;

/// <summary>Whether a replica can take part, or why not. These numbers go over the wire, so a replica cannot choose the words.</summary>
/// <remarks>13 and 18 are reserved.</remarks>
internal enum ReplicaCondition
{
    Ready = 1,

    /// <summary>A reason that this version does not know.</summary>
    NotReady = 2,
    NoAnswer = 3,
    Starting = 4,
    Stopping = 5,
    Paused = 6,
    NoSigner = 7,
    Diverged = 8,
    NotInEpoch = 9,
    TooFewPeers = 10,
    SilentPeers = 11,
    Recovering = 12,
    LostVotes = 14,
    WrongClock = 15,
    Behind = 16,
    Stalled = 17,

    /// <summary>The replica has been waiting, but not for long enough to call it <see cref="Stalled"/>.</summary>
    NoProgress = 19,

    /// <summary>The state machine does not return from a request.</summary>
    Hung = 20,

    /// <summary>The replica started without its data, and too few of the others have theirs.</summary>
    Blank = 21,
}
