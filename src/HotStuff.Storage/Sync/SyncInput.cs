namespace HotStuff.Sync;

/// <summary>An input of <see cref="CatchUp"/>.</summary>
internal closed record SyncInput
{
    /// <summary>The protocol is missing blocks. It repeats the request, which is ignored while a fetch runs.</summary>
    public sealed record FetchBlocks(Effect.FetchBlocks Wanted) : SyncInput;

    /// <summary>The executor lacks the state below the stored blocks, and needs a snapshot. It repeats the request, too.</summary>
    /// <param name="AtLeast">The height of the oldest checkpoint that would help.</param>
    public sealed record FetchState(Height AtLeast = default) : SyncInput;

    /// <summary>The protocol has handled the last <see cref="ReplicaEvent.BlocksFetched"/>.</summary>
    public sealed record BlocksTaken : SyncInput;

    /// <summary>The protocol or the executor knows more than the fetch did, and has not installed its snapshot.</summary>
    public sealed record SnapshotRejected(BlockId Root) : SyncInput;

    /// <summary>A response from an authenticated peer.</summary>
    public sealed record Received(ReplicaId From, SyncResponse Response) : SyncInput;

    /// <summary>The peers that are connected from now on.</summary>
    public sealed record Connected(IReadOnlyCollection<ReplicaId> Peers) : SyncInput;

    /// <summary>The time of a <see cref="SyncEffect.WakeAt"/> has been reached.</summary>
    public sealed record Woken : SyncInput;
}
