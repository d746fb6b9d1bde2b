using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Follows the epochs from the genesis file by fetching the proof of each epoch change, a handover. Handovers are certified, so any replica
/// may supply them. Thread-safe.
/// </summary>
/// <remarks>
/// Retired keys and restores can both certify a second history. So each replica proves its own chain, a client that is connecting compares
/// them before it follows any, and <see cref="ClientChoice"/> decides.
/// </remarks>
internal sealed class EpochTracker(WitnessedEpochs witnessed, LinkPool links, TimeProvider time)
{
    // How long a comparison waits for silent replicas, if no quorum agrees. It counts from the last new epoch, because a long history
    // takes several responses. Epochs that are known already do not count, or a replica could stall the client by sending them slowly.
    private static readonly TimeSpan MaxComparison = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // What each replica has proven beyond or beside the client's chain, and on which connection.
    private readonly Dictionary<ReplicaLink, (EpochChain Chain, Welcome? On)> _proofs = [];
    private volatile EpochChain _chain = witnessed.Chain;
    private volatile Hesitation _hesitation;
    private volatile bool _compares = true;
    private volatile bool _isConnected;
    private volatile List<EpochChain> _unbegun = [];
    private bool _hasLostEpochs;
    private Epoch _highest;
    private long? _comparedSince;

    /// <summary>Describes the two ends of an epoch that make the client hesitate, if any.</summary>
    public string? Dispute { get; private set; }

    /// <summary>Describes two conflicting histories; null if there is only one.</summary>
    public string? Conflict => _hesitation == Hesitation.Conflict ? Dispute : null;

    /// <summary>Whether a later epoch is verified, and neither followed nor ruled out yet.</summary>
    public bool IsComparing => _hesitation != Hesitation.None;

    public EpochChain Chain => _chain;

    /// <summary>The proven chains that end in a salvage with too few witnesses. The members may have cancelled it.</summary>
    public IReadOnlyList<EpochChain> Unbegun => _unbegun;

    public bool IsUpToDate
    {
        get
        {
            lock (_lock)
                return !IsComparing && !links.Kept.Any(OwesProof);
        }
    }

    /// <summary>The epochs up to and including one that the client has entered, unless a restore has just given that one up.</summary>
    public EpochChain UpTo(Epoch epoch)
    {
        // Take the lock to wait for an update in progress: the client may enter an epoch just before _chain is updated.
        lock (_lock)
            return epoch < _chain.Latest.Epoch ? _chain.UpTo(epoch) : _chain;
    }

    /// <summary>From now on, follows an ordinary handover at once.</summary>
    public void NoteConnected() => (_compares, _isConnected) = (false, true);

    /// <summary>Whether the connected client has given up epochs since the last call.</summary>
    public bool TakeLoss() => Interlocked.Exchange(ref _hasLostEpochs, false);

    /// <summary>Asks the replicas that claim an unproven epoch, and ends a comparison that is complete. Also called periodically.</summary>
    public void Ask()
    {
        lock (_lock)
        {
            if (witnessed.TakeDenials(links.Latest, _chain) is { } kept)
                ReturnTo(kept);
            Choose();
            witnessed.Observe(links.Latest, _chain);
            foreach (var link in links.Kept.Where(link => Conflict is null && OwesProof(link)))
                link.TryAskHandovers(ProvenBy(link).Latest.Epoch);
        }
    }

    /// <summary>Applies handovers. False unless they prove an epoch after <paramref name="since"/>, as an honest response does.</summary>
    public bool Take(ReplicaLink link, Epoch since, Handovers handovers)
    {
        lock (_lock)
        {
            // The client has changed its history since it asked, and will ask again.
            var (proven, epoch) = (ProvenBy(link), since);
            if (proven.Latest.Epoch < since)
                return true;
            foreach (var encoded in handovers.Encoded)
            {
                if (HandoverCodec.TryDecode(encoded.Memory) is not { } handover || handover.End.Epoch != epoch
                    || (FindVerified(handover.End.Statement, proven) ?? proven.UpTo(epoch).Follow(handover)) is not { } longer)
                {
                    break;
                }

                (proven, epoch) = (longer, epoch.Next);
            }

            if (epoch == since)
                return false;
            if (epoch > _highest)
                (_highest, _comparedSince) = (epoch, null);
            _proofs[link] = (proven.UpTo(epoch), link.Welcome);
            Choose();
            return true;
        }
    }

    private EpochChain? FindVerified(EndStatement end, EpochChain before) => _proofs.Values.Select(proof => proof.Chain)
        .Prepend(_chain).Prepend(before)
        .FirstOrDefault(known => known.History.EndOf(end.Epoch) == end && !(known.ForkWith(before) < end.Epoch));

    private EpochChain ProvenBy(ReplicaLink link) => _proofs.TryGetValue(link, out var proof) ? proof.Chain : _chain;

    private bool OwesProof(ReplicaLink link) => link.ClaimedEpoch > ProvenBy(link).Latest.Epoch && link.Claim.ForkWith(_chain) is null;

    // A connected client keeps its validators until it has verified their history, because the earlier ones may have retired.
    private void ReturnTo(EpochChain kept)
    {
        if (!_isConnected || links.Latest.Choice(_isConnected).IsWitnessed(kept))
            links.Follow(kept);
        (_chain, _hasLostEpochs, _compares, _highest) = (kept, _isConnected, !_isConnected, kept.Latest.Epoch);
    }

    private void Choose()
    {
        DropObsoleteProofs();
        if (Conflict is not null || (_proofs.Count == 0 && _unbegun.Count == 0 && !IsComparing))
            return;
        // A salvage may give its validators other keys and addresses, so its witnesses need links of their own.
        var salvages = _proofs.Values.Select(proof => proof.Chain)
            .Where(chain => chain.Latest.Salvage is not null && chain.Latest.Epoch > _chain.Latest.Epoch).ToList();
        _unbegun = links.Consult(salvages).Where(one => !one.Links.Choice(_isConnected).IsWitnessed(one.Chain))
            .Select(one => one.Chain).ToList();
        var validators = links.Next ?? links.Latest;
        var hasHeardAll = time.GetElapsedTime(_comparedSince ??= time.GetTimestamp()) >= MaxComparison
            || links.Kept.All(link => link.Tried.IsCompleted && !OwesProof(link));
        var proofs = _proofs.Select(one => new ProvenChain(BegunPartOf(one.Value.Chain), validators.PositionOf(one.Key) >= 0));
        var (chosen, hesitation, dispute) = validators.Choice(_isConnected).Extend(_chain, proofs, hasHeardAll);
        if (chosen != _chain && _compares && hesitation != Hesitation.Conflict && !hasHeardAll && !HasQuorum(chosen, validators))
            hesitation = Hesitation.Comparing;
        if (_unbegun.Count > 0 && hesitation == Hesitation.None && !hasHeardAll)
            hesitation = Hesitation.Comparing;
        if (chosen != _chain && (_isConnected || hesitation == Hesitation.None))
        {
            // Update the links first: a thread that sees the new chain must find them.
            links.Follow(chosen);
            (_chain, _compares) = (chosen, false);
            DropObsoleteProofs();
            links.Consult(_unbegun);
        }

        (Dispute, _hesitation) = (dispute, hesitation);
    }

    private EpochChain BegunPartOf(EpochChain proven) =>
        _unbegun.Exists(one => one.End!.Statement == proven.End?.Statement) ? proven.UpTo(proven.End!.Statement.Epoch) : proven;

    private bool HasQuorum(EpochChain chosen, EpochLinks validators) =>
        validators.All.Count(link => BegunPartOf(ProvenBy(link)).End?.Statement == chosen.End!.Statement && !OwesProof(link))
        >= validators.Committee.Quorum;

    // A replica that connects again may have been restored meanwhile.
    private void DropObsoleteProofs()
    {
        foreach (var (link, (proven, on)) in _proofs)
        {
            if (!links.Kept.Contains(link) || (link.Welcome is { } welcome && !ReferenceEquals(welcome, on))
                || (proven.Latest.Epoch <= _chain.Latest.Epoch && proven.ForkWith(_chain) is null))
            {
                _proofs.Remove(link);
            }
        }
    }
}
