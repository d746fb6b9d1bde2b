namespace HotStuff.Consensus;

/// <summary>
/// The capabilities that a chain's genesis file fixes for all epochs. New chains have all of them, and older ones lack some
/// (docs/reference/compatibility.md). Code asks for the capability that it needs, not for the entry of the genesis file that implies it.
/// </summary>
/// <param name="signedCommands">Whether the genesis file has a <c>clients</c> entry, which format 1 rejects.</param>
/// <param name="batchDigests">Whether the genesis file has a <c>blocks</c> entry, which formats 1 and 2 reject.</param>
/// <param name="typedFormat">The <see cref="ProtocolLimits.TypedFormat"/>. Unlike the other entries, an epoch may raise it.</param>
internal readonly struct ChainFormat(bool signedCommands, bool batchDigests, int typedFormat = 1)
{
    /// <summary>Whether these are the formats of a new chain.</summary>
    public bool IsLatest => signedCommands && batchDigests && typedFormat == ProtocolLimits.LatestTypedFormat;

    /// <summary>Clients sign their batches.</summary>
    public bool HasSignedCommands => signedCommands;

    /// <summary>A client and a replica prove their identities to each other when they connect.</summary>
    public bool AuthenticatesConnections => signedCommands;

    /// <summary>Replicas sign a result together with its command and height, so that it convinces a third party.</summary>
    public bool HasReceipts => signedCommands;

    /// <summary>Every replica can prove single commands of a batch, so that a command with a receipt needs no batch of its own.</summary>
    public bool HasReceiptTrees => signedCommands && typedFormat >= 3;

    /// <summary>A receipt needs a quorum, names the member and the time, and outlives its epoch's keys.</summary>
    public bool HasLastingReceipts => signedCommands && typedFormat >= 6;

    /// <summary>Blocks carry a timestamp.</summary>
    public bool HasBlockTime => signedCommands;

    /// <summary>The version of the blocks that leaders propose.</summary>
    public byte BlockVersion => !HasBlockTime ? Block.Untimed : batchDigests ? Block.WithBatchDigests : Block.Timed;

    /// <summary>Batches may exceed the 128 KiB that formats 1 and 2 accept.</summary>
    public bool AllowsLargeBatches => batchDigests;

    /// <summary>Large blocks may be stored in files, which formats 1 and 2 cannot read.</summary>
    public bool AllowsBlockFiles => batchDigests;

    /// <summary>An authority revokes only its own grants, and has its own share of the client table.</summary>
    public bool SeparatesAuthorities => typedFormat >= 2;

    /// <summary>Whether every binary that can follow the chain knows <see cref="ProtocolLimits.HistoryQuota"/>.</summary>
    public bool MayHaveHistoryQuota => typedFormat >= 4;

    /// <summary>Whether every binary that can follow the chain knows a version of the rules in the genesis file.</summary>
    public bool MayBeginAtLaterVersion => typedFormat >= 4;

    /// <summary>The snapshot interval counts the work of typed commands as well as their bytes.</summary>
    public bool WeighsCommands => typedFormat >= 2;

    /// <summary>The snapshot interval also counts what typed commands, timers and migrations write.</summary>
    public bool WeighsWrites => typedFormat >= 6;

    /// <summary>The responses to a typed state machine's ordered reads are kept for retries, and so are replicated state.</summary>
    public bool KeepsReads => typedFormat < 4;

    /// <summary>Replicas forget the results that a client has acknowledged.</summary>
    public bool ForgetsAcknowledgedResults => typedFormat >= 5;

    /// <summary>A typed state machine spreads the new indexes and the migrations of a version over many blocks.</summary>
    public bool BeginsVersionsInSteps => typedFormat >= 3;

    /// <summary>Whether every binary that can follow the chain knows <see cref="ProtocolLimits.StateMachine"/>.</summary>
    public bool MayNameStateMachine => typedFormat >= 3;
}
