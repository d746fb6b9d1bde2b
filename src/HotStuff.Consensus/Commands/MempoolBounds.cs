namespace HotStuff.Consensus;

/// <summary>Mempool capacity by origin.</summary>
/// <param name="OwnCommands">Commands of local clients.</param>
/// <param name="OwnBytes">Bytes of local clients.</param>
/// <param name="PeerCommands">Commands per peer.</param>
/// <param name="PeerBytes">Bytes per peer.</param>
internal sealed record MempoolBounds(int OwnCommands, long OwnBytes, int PeerCommands, long PeerBytes)
{
    /// <summary>
    /// Divides a second budget, equal to the local capacity, among the peers. Each peer gets room for at least one block, since honest
    /// peers forward that much at once.
    /// </summary>
    public static MempoolBounds Of(ReplicaOptions options, Committee committee)
    {
        var peers = Math.Max(1, committee.Size - 1);
        return new MempoolBounds(
            options.MempoolCommands,
            options.MempoolBytes,
            Math.Max(options.MempoolCommands / peers, options.Limits.MaxBlockCommands),
            Math.Max(options.MempoolBytes / peers, options.Limits.MaxBlockBytes));
    }
}
