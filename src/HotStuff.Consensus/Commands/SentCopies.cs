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
    /// <param name="Pause">The time until the next copy, if the view timeout is the base timeout.</param>
    /// <param name="DueTick">The tick of the forwarding timer at which the pause ends.</param>
    /// <param name="QueuedBy">A time by which the copy was in the send queue, even if it first waited for an fsync.</param>
    /// <param name="Complaints">The number of complaints that the replica had sent by then.</param>
    internal sealed record Copy(ReplicaId Peer, TimeSpan Pause, long DueTick, TimeSpan QueuedBy, long Complaints);
}
