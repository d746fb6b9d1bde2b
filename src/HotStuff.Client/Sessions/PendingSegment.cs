using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>A batch with undecided commands. Times are TimeProvider timestamps.</summary>
internal sealed class PendingSegment
{
    public PendingSegment(long firstSequence, int count, Submit message, long createdAt)
    {
        FirstSequence = firstSequence;
        Count = count;
        Undecided = count;
        Message = message;
        CreatedAt = createdAt;
    }

    public long FirstSequence { get; }

    public int Count { get; }

    public int Undecided { get; set; }

    /// <summary>Always the same commands, signed again before they expire.</summary>
    public Submit Message { get; set; }

    /// <summary>The commands' digest; zero if they are unsigned.</summary>
    public Digest Commands { get; init; }

    /// <summary>Set if the batch's only command needs a receipt.</summary>
    public ReceiptRequest? Receipt { get; set; }

    /// <summary>The last height at which a block may order the commands.</summary>
    public Height ValidUntil { get; set; } = new(long.MaxValue);

    public long CreatedAt { get; }

    /// <summary>Time of the next send.</summary>
    public long DueAt { get; set; }

    public int Attempts { get; set; }

    /// <summary>Sole recipient of the last send; null if none or several.</summary>
    public ReplicaId? Gateway { get; set; }

    public bool WasOverloaded { get; set; }

    /// <summary>Whether a replica deferred the batch. It then goes to only one other replica.</summary>
    public bool IsPostponed { get; set; }

    /// <summary>Whether it timed out. Resending continues, to avoid a sequence gap.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>The client's epoch at the first send.</summary>
    public Epoch SentIn { get; set; }

    /// <summary>Committee positions that rejected it permanently.</summary>
    public ReplicaSet RefusedBy;
}
