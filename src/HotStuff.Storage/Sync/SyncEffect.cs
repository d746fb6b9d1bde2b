namespace HotStuff.Sync;

/// <summary>An action that the host of <see cref="CatchUp"/> carries out.</summary>
internal closed record SyncEffect
{
    /// <summary>Sends a request to a peer.</summary>
    public sealed record Send(ReplicaId To, SyncRequest Request) : SyncEffect;

    /// <summary>Asks for <see cref="SyncInput.Woken"/> at this time, replacing any earlier such request.</summary>
    public sealed record WakeAt(TimeSpan Time) : SyncEffect;

    /// <summary>Hands blocks to the protocol, oldest first. The host confirms with <see cref="SyncInput.BlocksTaken"/>.</summary>
    public sealed record DeliverBlocks(ReplicaEvent.BlocksFetched Fetched) : SyncEffect;

    /// <summary>Reports a stored snapshot to the protocol, or to the executor after <see cref="SyncInput.FetchState"/>.</summary>
    public sealed record DeliverSnapshot(ReplicaEvent.CheckpointFetched Fetched, bool IsForState) : SyncEffect;

    public sealed record CountBlocks(int Count) : SyncEffect;

    public sealed record CountRefusal(Refusal Reason) : SyncEffect;

    public sealed record Log(string Text, bool IsWarning = false) : SyncEffect;
}
