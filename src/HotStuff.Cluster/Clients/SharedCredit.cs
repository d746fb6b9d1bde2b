using HotStuff.Client.Wire;

namespace HotStuff.Cluster.Clients;

/// <summary>
/// Limit on the unanswered requests and unread replies of all clients. Above it, each connection still gets one frame at a time, so heavy
/// senders cannot lock others out. Thread-safe.
/// </summary>
internal sealed class SharedCredit(long maxBytes, Traffic traffic)
{
    private long _questions;
    private long _bytes;

    public bool IsUsedUp(int questionBytes) =>
        Interlocked.Read(ref _bytes) + (Interlocked.Read(ref _questions) * questionBytes) + traffic.Queued >= maxBytes;

    /// <summary>Adds queries and command bytes; negative values release them.</summary>
    public void Count(long questions, long bytes)
    {
        if (questions != 0)
            Interlocked.Add(ref _questions, questions);
        if (bytes != 0)
            Interlocked.Add(ref _bytes, bytes);
    }
}
