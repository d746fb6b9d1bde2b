namespace HotStuff.Client;

/// <summary>The code of a <see cref="Finding"/>. The numbers go over the wire, and the names appear in JSON and metrics.</summary>
/// <remarks><see cref="HealthTable"/> says what each means. 13 and 18 are reserved.</remarks>
internal enum ReplicaCondition
{
    /// <summary>Stands for the absence of findings where one code is sent or shown.</summary>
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
    Hung = 20,
    Blank = 21,
    OtherHistory = 22,
    NotRunning = 23,
    GatewayDenied = 24,
    GatewayCutOff = 25,
    ResponsesNearlyFull = 26,
    StateInMemory = 27,
    Removed = 28,
    ClientDenied = 29,
    ClientCutOff = 30,
    PrivateValuesDegraded = 31,
    TimerFailed = 32,
    LastVoteNotNoted = 33,

    // What one replica, or the caller of a status, finds about a validator.
    Disconnected = 40,
    Silent = 41,
    Equivocated = 42,
    Slow = 43,
    ClockDiffers = 44,
    NewValidator = 45,

    /// <summary>Only an observer's host finds this. Its replica's own findings name the cause in the other outputs.</summary>
    Unreadable = 60,
}
