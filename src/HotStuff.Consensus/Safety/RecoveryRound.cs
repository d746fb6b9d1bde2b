namespace HotStuff.Consensus;

/// <summary>
/// Collects recovery responses (docs/internals/recovery-and-epochs.md, "Recovery after a start"). Votes and proposals wait for its
/// completion.
/// </summary>
/// <remarks>
/// <para>
/// Trusting the record. A vote may reach only one collector, so all peers must confirm the record. After <see cref="ExpireWait"/>, n-f-1
/// suffice: with this replica they form a quorum, so they respond whenever progress is possible.
/// </para>
/// <para>
/// The floor. A replica with a stale record counts as faulty, so it may await n-f peers. Let w be the last view in which it signed.
/// 1. Entering w took n-f signers in w-1, including at least f honest peers.
/// 2. The n-f responses miss at most f-1 peers, so one of those signers responds.
/// 3. It reports a certificate of view w-2 or later.
/// 4. So w is at most the highest certificate's view + 2: the floor.
/// </para>
/// <para>
/// Complaints continue during recovery, so views still change. Step 3 holds: even a recovering replica persists its certificate of w-2
/// before complaining about w-1. New complaints hide no lost vote (<see cref="SafetyRules.SignComplaint"/>).
/// </para>
/// <para>
/// A blank replica. Peers that lost their disks too hold no signatures, so their responses would let all begin a second history. Of f+1
/// peers that know their own votes, one is honest, and has the certificates of the real history.
/// </para>
/// </remarks>
internal sealed class RecoveryRound(Committee committee, UInt128 nonce, bool isBlank)
{
    private readonly HashSet<ReplicaId> _answered = [];
    private readonly HashSet<ReplicaId> _vouching = [];
    private bool _needsVouching = isBlank;
    private bool _hasExpired;

    public UInt128 Nonce => nonce;

    /// <summary>Highest view of a signature missing from the record, or 0.</summary>
    public View HighestLostView { get; private set; }

    /// <summary>Whether the replica started without its data, and still waits for f+1 peers that know their own votes.</summary>
    public bool IsBlank => _needsVouching && _vouching.Count < committee.OneHonest;

    public bool IsComplete => !IsBlank && _answered.Count >= Math.Min(Needed, committee.Size - 1);

    private int Needed =>
        HighestLostView > View.Genesis ? committee.Quorum
        : _hasExpired ? committee.Quorum - 1
        : committee.Size - 1;

    public bool Awaits(ReplicaId peer) => !(IsBlank ? _vouching : _answered).Contains(peer);

    public void Take(Recollection response, View? lost)
    {
        _answered.Add(response.Sender);
        if (response.KnowsItsVotes)
            _vouching.Add(response.Sender);
        if (lost is { } view)
            NoteLost(view);
    }

    /// <summary>Notes a lost signature.</summary>
    public void NoteLost(View view)
    {
        if (view > HighestLostView)
            HighestLostView = view;
    }

    /// <summary>Takes the operator's word that nothing was lost. The responses are still needed, as after any start.</summary>
    public void Found() => _needsVouching = false;

    public void ExpireWait() => _hasExpired = true;
}
