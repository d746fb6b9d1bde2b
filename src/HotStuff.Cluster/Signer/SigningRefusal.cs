namespace HotStuff.Signer;

/// <summary>Reasons for rejecting a signing request. Rejections are expected: the signer counts them and tells the node.</summary>
internal enum SigningRefusal : byte
{
    /// <summary>The statement is unknown, malformed or meant for the other key.</summary>
    UnknownStatement,

    OtherChain,

    /// <summary>Only operators may sign this statement.</summary>
    LeftToOperators,

    /// <summary>The replica's key files do not have these keys.</summary>
    UnknownKeys,

    /// <summary>The replica has signed in a later epoch.</summary>
    EpochIsOver,

    /// <summary>The replica has voted in this phase of the view or a later one, for another block.</summary>
    AlreadyVoted,

    /// <summary>The replica has complained about this view or a later one.</summary>
    AlreadyComplained,

    /// <summary>The replica has proposed another block in this view, or one in a later view.</summary>
    AlreadyProposed,

    /// <summary>The replica has signed another snapshot at this height.</summary>
    OtherCheckpoint,

    /// <summary>The checkpoint precedes all retained ones.</summary>
    OldCheckpoint,

    /// <summary>The replica has signed a different end statement for this epoch.</summary>
    OtherEnd,
}

/// <summary>Describes rejection reasons for logs and errors.</summary>
internal static class SigningRefusals
{
    public static string Describe(this SigningRefusal refusal) => refusal switch
    {
        SigningRefusal.UnknownStatement => "replicas never sign this kind of statement",
        SigningRefusal.OtherChain => "it is about another chain",
        SigningRefusal.LeftToOperators => "operators sign it with the key file (hotstuff epoch approve --key)",
        SigningRefusal.UnknownKeys => "the signer does not have the required keys",
        SigningRefusal.EpochIsOver => "the replica has signed in a later epoch; after a restore, start the signer with an empty record",
        SigningRefusal.AlreadyVoted => "the replica has voted in this view or a later one",
        SigningRefusal.AlreadyComplained => "the replica has complained about this view or a later one",
        SigningRefusal.AlreadyProposed => "the replica has proposed in this view or a later one",
        SigningRefusal.OtherCheckpoint => "the replica has signed another snapshot at this height",
        SigningRefusal.OldCheckpoint => "the replica has signed many later snapshots",
        SigningRefusal.OtherEnd => "the replica has signed a different end of this epoch",
        _ => $"unknown reason {(int)refusal}",
    };
}
