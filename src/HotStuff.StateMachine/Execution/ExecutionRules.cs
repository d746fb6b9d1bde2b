using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// What a state machine is told about a request in one epoch, and how large a query and its answer may be. Replicas, rehearsals and chains
/// in memory all use these rules, and run commands through a <see cref="ClientTable"/>, which limits their results.
/// </summary>
/// <param name="Limits">The epoch's limits.</param>
/// <param name="Version">The epoch's version of the state machine's rules.</param>
/// <param name="Owners">Null without authorities.</param>
internal readonly record struct ExecutionRules(ProtocolLimits Limits, int Version, EpochOwners? Owners)
{
    /// <summary>The longest answer to a query. It leaves room for the other fields in a frame of 16 MiB.</summary>
    public const int MaxAnswerBytes = (16 * 1024 * 1024) - 129;

    /// <inheritdoc cref="QueryContext.FirstVersion"/>
    public int FirstVersion { get; init; }

    /// <inheritdoc cref="QueryContext.UsersHaveMembers"/>
    public bool UsersHaveMembers { get; init; }

    /// <summary>Whether a version begins within one block in every format, because no host adds further blocks.</summary>
    public bool BeginsVersionsAtOnce { get; init; }

    /// <summary>The command size limit, with a minimum that keeps queries usable.</summary>
    public static int MaxQueryBytes(ProtocolLimits limits) => Math.Max(limits.MaxCommandBytes, 1024);

    /// <summary>The context of a block's first command. The client table adds each command's position, session and grant.</summary>
    public CommandContext ForCommand(BlockId block, Height height, DateTimeOffset? time) => new CommandContext
    {
        Block = block,
        Height = height,
        Time = time,
        Version = Version,
        EpochOwners = Owners,
        TypedFormat = Limits.TypedFormat,
        HistoryMark = Limits.SessionMark,
        UsersHaveMembers = UsersHaveMembers,
        BeginsVersionsInSteps = Limits.Format.BeginsVersionsInSteps && !BeginsVersionsAtOnce,
        StorageQuota = Limits.StorageQuota,
        ResponseQuota = Limits.ResponseQuota,
    };

    public QueryContext ForQuery(ClientGrant? grant) => new QueryContext
    {
        Grant = grant,
        EpochOwners = Owners,
        FirstVersion = FirstVersion,
        UsersHaveMembers = UsersHaveMembers,
        SeparatesAuthorities = Limits.Format.SeparatesAuthorities,
    };
}
