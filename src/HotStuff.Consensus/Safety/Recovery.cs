namespace HotStuff.Consensus;

/// <summary>Recovery: votes and proposals wait until peers report this replica's signatures, so a stale record is harmless.</summary>
internal sealed class Recovery(
    Committee committee,
    ReplicaId self,
    IProtocolRules rules,
    PacemakerSettings settings,
    SafetyRules safety,
    Outbox outbox,
    RecoveredState recovered)
{
    // Nonce of this start; null skips recovery.
    private readonly UInt128? _nonce = recovered.Inquiry;

    private readonly bool _wasCleanStop = recovered.StoppedCleanly;
    private readonly bool _startedBlank = recovered.IsBlank;

    // Running recovery, if any.
    private RecoveryRound? _running;

    // Last completed recovery, kept for late responses.
    private RecoveryRound? _completed;

    // Highest floor that a peer asked the cluster to pass.
    private View _floorOfPeers;

    // Recovery responses collected to replace a lost lock.
    private LostLock? _lostLock;

    /// <summary>Times the requests.</summary>
    public Retries Retries { get; } = new(settings);

    /// <summary>Peers' latest signatures, for their recovery.</summary>
    public HeldSignatureTable Held { get; } = new();

    public bool IsRunning => _running is not null;

    /// <inheritdoc cref="RecoveryRound.IsBlank"/>
    public bool IsBlank => _running is { IsBlank: true };

    /// <summary>Whether the running recovery has enough responses.</summary>
    public bool CanComplete => _running is { IsComplete: true };

    private RecoveryRound? Latest => _running ?? _completed;

    public void Start()
    {
        if (_nonce is { } nonce)
            StartRound(nonce, _startedBlank);
    }

    /// <inheritdoc cref="RecoveryRound.Found"/>
    public void Found() => _running!.Found();

    public void OnTimer(TimerKind kind)
    {
        if (kind == TimerKind.Recovery)
            _running?.ExpireWait();
        else if (_running is null)
            AskToPassFloor();
        else if (!_running.IsComplete)
            RequestMissing();
    }

    /// <summary>Sends the recovery request to a newly connected peer that has not responded yet, even if recovery has completed.</summary>
    public void RequestUnlessAnswered(ReplicaId peer)
    {
        if (committee.Contains(peer) && Latest is { } round && round.Awaits(peer))
            Request(peer, round);
    }

    public void Respond(Inquiry request, View current)
    {
        if (request.Floor > View.Genesis)
            ExtendToFloor(request.Floor, current);
        // The response promises that this replica no longer votes below the views of its certificates, which must hold after a crash too.
        if (outbox.Persisted != safety.Record)
            outbox.Persist();
        var held = Held.Of(request.Sender);
        outbox.Add(new Effect.Send(request.Sender, new Recollection(self, request.Number, held, safety.HighQc, safety.HighTc)
        {
            KnowsItsVotes = _running is null && !safety.IsBelowFloor,
        }));
    }

    public bool Expects(Recollection response) => Latest is { } round && response.Number == round.Nonce && response.Held.Signer == self;

    /// <summary>Counts an expected response. A late one with a lost signature restarts recovery.</summary>
    public void Take(Recollection response)
    {
        var lost = safety.Forgotten(response.Held);
        Latest!.Take(response, lost);
        if (_running is null && lost is { } view)
            Restart(view);
    }

    public void Complete()
    {
        var round = _running!;
        (_running, _completed) = (null, round);
        Retries.Restart();
        outbox.Add(new Effect.StopTimer(TimerKind.Inquiry));
        outbox.Add(new Effect.StopTimer(TimerKind.Recovery));
        if (round.HighestLostView > View.Genesis)
        {
            safety.RaiseFloor(round.HighestLostView);
            outbox.Persist();
            outbox.Add(new Effect.RecordWasOld(safety.Record.Floor));
        }
        else if (_startedBlank)
        {
            // Without a record, the next start would be blank again.
            outbox.Persist();
        }

        outbox.Add(new Effect.TrustRecord(true));
        AskToPassFloor();
    }

    /// <summary>Detects a stale record: this replica proposed a block that the record does not cover.</summary>
    public void DetectLostProposal(Block block)
    {
        if (_nonce is null || block.Proposer != self || !safety.HasForgotten(block))
            return;
        if (_running is { } round)
            round.NoteLost(block.View);
        else
            Restart(block.View);
    }

    /// <summary>Whether any replica needs a higher QC to pass its floor.</summary>
    public bool IsUpToFloor(QuorumCertificate certificate) =>
        (_floorOfPeers > View.Genesis && certificate.View <= _floorOfPeers)
        || (safety.IsBelowFloor && certificate.View <= safety.Record.Floor);

    // Counts a response towards replacing a lost lock (see LostLock), and returns whether the lock was replaced. That is needed when no QC
    // above the floor can form without this replica's vote.
    public bool TryReplaceLostLock(Recollection response)
    {
        // The one-round protocol has no lock. Its statuses need the last vote, which no QC replaces.
        if (rules.CommitsInOneRound || IsRunning || !safety.IsBelowFloor)
            return false;
        var floor = safety.Record.Floor;
        if (_lostLock?.Floor != floor)
            _lostLock = new LostLock(committee, floor);
        var view = rules.ViewOpenedBy(response.HighQc);
        if (response.HighTc is { } certificate && certificate.View.Next > view)
            view = certificate.View.Next;
        _lostLock.Take(response, view);
        if (_lostLock.Replacement is not { } replacement)
            return false;
        safety.ReplaceLostLock(replacement);
        return true;
    }

    private void StartRound(UInt128 nonce, bool isBlank)
    {
        if (committee.Size == 1 && !isBlank)
        {
            outbox.Add(new Effect.TrustRecord(true));
            return;
        }

        _running = new RecoveryRound(committee, nonce, isBlank);
        Retries.Restart();
        // After a clean shutdown no lost signatures are expected, so wait briefly.
        outbox.StartTimer(TimerKind.Recovery, _wasCleanStop ? settings.ComplaintRetry : settings.RecoveryTimeout);
        RequestMissing();
    }

    /// <summary>Restarts recovery when a trusted record turns out to be stale.</summary>
    private void Restart(View lost)
    {
        if (committee.Size == 1)
            return;
        outbox.Add(new Effect.TrustRecord(false));
        // Restarts share a nonce: it only has to show that a response was made after this start.
        StartRound(_nonce!.Value + 1, isBlank: false);
        _running!.NoteLost(lost);
    }

    private void RequestMissing()
    {
        foreach (var peer in committee.Validators)
        {
            if (peer != self && _running!.Awaits(peer))
                Request(peer, _running);
        }

        StartRetryTimer();
    }

    private void StartRetryTimer() => outbox.StartTimer(TimerKind.Inquiry, Retries.Next(committee.Size - 1));

    private void Request(ReplicaId peer, RecoveryRound round) =>
        outbox.Add(new Effect.Send(peer, new Inquiry(self, round.Nonce) { InEpoch = committee.Epoch }));

    private void AskToPassFloor()
    {
        if (_completed is null || !safety.IsBelowFloor)
            return;
        var floor = safety.Record.Floor;
        foreach (var peer in committee.Validators.Where(peer => peer != self))
            outbox.Add(new Effect.Send(peer, new Inquiry(self, _completed.Nonce) { InEpoch = committee.Epoch, Floor = floor }));
        StartRetryTimer();
    }

    /// <summary>
    /// Keeps views running until they have passed a peer's floor. An honest floor is at most two views above a certificate, so a floor
    /// above the next view is capped. A false floor thus causes at most three empty blocks, as any command does.
    /// </summary>
    private void ExtendToFloor(View floor, View current)
    {
        var highest = current.Plus(1);
        floor = floor < highest ? floor : highest;
        if (floor > _floorOfPeers)
            _floorOfPeers = floor;
    }
}

/// <summary>Replaces a lost lock with the highest QC of all peers, once they have passed the floor.</summary>
/// <remarks>
/// Otherwise two of four idle replicas with replaced disks would deadlock: both await a QC that needs one of them. Safety needs f+1 honest
/// responders that know their votes (PeersReplaceLock in proofs/HotStuff.dfy). All n-1 peers include as many if at most f of them are
/// Byzantine or have lost votes, which the floor assumes too.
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

/// <summary>
/// Each peer's latest vote, complaint and proposal, which the peer requests after a start to learn whether its safety record is stale. The
/// table is kept only in memory, so it helps a peer that lost its record, but not if all replicas restart at the same time.
/// </summary>
internal sealed class HeldSignatureTable
{
    private readonly Dictionary<ReplicaId, HeldSignatures> _held = [];

    public HeldSignatures Of(ReplicaId signer) => _held.GetValueOrDefault(signer) ?? new HeldSignatures(signer, null, null, null);

    public void Note(Vote vote)
    {
        var held = Of(vote.From);
        if (held.Vote is null || vote.Statement.Step > held.Vote.Statement.Step)
            _held[vote.From] = held with { Vote = vote };
    }

    public void Note(Complaint complaint) => Note(new SignedComplaint(complaint.Statement, complaint.Share));

    public void Note(SignedComplaint complaint)
    {
        var held = Of(complaint.Share.Signer);
        if (held.Complaint is null || complaint.Statement.View > held.Complaint.Statement.View)
            _held[complaint.Share.Signer] = held with { Complaint = complaint };
    }

    public void Note(Proposal proposal)
    {
        var held = Of(proposal.From);
        if (held.Proposal is null || proposal.Block.View > held.Proposal.Statement.View)
            _held[proposal.From] = held with { Proposal = proposal.Signed };
    }
}
