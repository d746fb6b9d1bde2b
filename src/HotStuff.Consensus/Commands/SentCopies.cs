namespace HotStuff.Consensus;

/// <summary>The last copy of one batch that was forwarded to each peer.</summary>
internal sealed class SentCopies
{
    private readonly List<Copy> _copies = new(1);
    private volatile bool _isObsolete;

    /// <summary>Whether the batch has stopped waiting. Connections read this on their own threads.</summary>
    public bool IsObsolete { get => _isObsolete; set => _isObsolete = value; }

    public Copy? To(ReplicaId peer) => _copies.Find(copy => copy.Peer == peer);

    public void Add(Copy sent)
    {
        _copies.RemoveAll(copy => copy.Peer == sent.Peer);
        _copies.Add(sent);
    }

    /// <param name="Peer">The recipient.</param>
    /// <param name="Pause">The ticks of the forwarding timer between this copy and the next.</param>
    /// <param name="DueTick">The tick at which the pause ends.</param>
    /// <param name="QueuedBy">A time by which the copy was in the send queue, even if it first waited for an fsync.</param>
    internal sealed record Copy(ReplicaId Peer, int Pause, long DueTick, TimeSpan QueuedBy);
}
