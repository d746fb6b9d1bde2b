namespace HotStuff.Client;

/// <summary>The terms of the epochs that a client has seen so far.</summary>
internal interface IKnownEpochs
{
    /// <summary>The highest limit of any epoch. No command larger than this has been executed, from any client.</summary>
    int MaxCommandBytesEver { get; }

    /// <summary>The typed format of the latest known epoch. The chain's may already be higher.</summary>
    int TypedFormat { get; }

    /// <summary>Whether clients sign their commands. Only then may a replica be Byzantine, and does a query wait for a height.</summary>
    bool HasSignedCommands { get; }
}
