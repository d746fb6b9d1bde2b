namespace HotStuff.Consensus;

/// <summary>Replaces a lost lock with the highest QC of all peers, once they have passed the floor.</summary>
/// <remarks>
/// <para>
/// Otherwise two of four idle replicas with replaced disks would deadlock: both await a QC that needs one of them.
/// </para>
/// <para>
/// Safety. Let block X be committed with a lost vote of view v, at most the floor. Take the voting round that saw the QC locking X.
/// 1. Its quorum includes n-f-1 peers.
/// 2. All peers responded from above the floor, so they no longer vote in v.
/// 3. Unless all n-f-1 are Byzantine or lost votes, one reports the locking QC or a higher one.
/// 4. So the highest reported QC certifies a block extending X, as do all later QCs.
/// </para>
/// <para>
/// Limit. At most f peers may have lost votes too. With exactly f, only f-1 replicas may be Byzantine (none for n = 4). With more, commits
/// may be lost, and the lock is not replaced.
/// </para>
/// </remarks>
internal sealed class LostLock(Committee committee, View floor)
{
    private readonly Dictionary<ReplicaId, Recollection> _responses = [];

    public View Floor => floor;

    /// <summary>Highest reported QC view; null if responses are missing or too many peers lost votes.</summary>
    public View? Replacement =>
        _responses.Count == committee.Size - 1 && _responses.Values.Count(response => !response.KnowsItsVotes) <= committee.MaxFaulty
            ? _responses.Values.Max(response => response.HighQc.View)
            : null;

    public void Take(Recollection response, View view)
    {
        if (view > floor)
            _responses[response.Sender] = response;
    }
}
