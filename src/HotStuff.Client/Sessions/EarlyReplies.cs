using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Buffers replies from an epoch that the client has not entered yet. Not thread-safe.</summary>
/// <remarks>The replies could be requested again, but replicas soon forget long results.</remarks>
internal sealed class EarlyReplies
{
    // Each replica may use 1/(f+1) of this limit, since f+1 replicas decide a result. A faulty replica cannot fill another's share.
    private const int MaxBytes = 8 * 1024 * 1024;

    private readonly Dictionary<ReplicaLink, int> _bytes = [];
    private List<(ReplicaLink Link, Replies Replies)> _replies = [];

    /// <summary>Buffers the replies, or drops them if they exceed the replica's share.</summary>
    public void Add(ReplicaLink link, Replies replies, Committee committee)
    {
        var bytes = _bytes.GetValueOrDefault(link) + replies.CalculateSize();
        if (bytes > MaxBytes / committee.MinWitnesses)
            return;
        _replies.Add((link, replies));
        _bytes[link] = bytes;
    }

    public List<(ReplicaLink Link, Replies Replies)> TakeAll()
    {
        var all = _replies;
        _replies = [];
        _bytes.Clear();
        return all;
    }
}
