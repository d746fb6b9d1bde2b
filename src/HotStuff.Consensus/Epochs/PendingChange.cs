namespace HotStuff.Consensus;

/// <summary>The epoch change that waits for a block.</summary>
internal sealed class PendingChange(
    ProtocolSetup setup,
    BlockTree tree,
    Leadership leadership,
    Forwarding forwarding,
    SalvageRules salvage,
    ChangeTrial trial,
    Outbox outbox)
{
    // The other validators that have forwarded the pending draft, and so would vote for it.
    private readonly HashSet<ReplicaId> _supporters = [];
    private readonly DroppedDrafts _dropped = new();

    // The last salvage decision that each validator has forwarded, and so follows.
    private readonly Dictionary<ReplicaId, Digest> _followed = [];

    // Whether the change was submitted locally.
    private bool _isOwn;
    private SentCopies _copies = new();
    private DraftSummary? _draft;
    private (Digest Change, DraftSummary Draft)? _lastRead;

    public Func<CommandBatch, DraftSummary> Summarize { get; set; } = change => new(change.BodyDigest, NeedsProgram: false);

    public CommandBatch? Batch { get; private set; }

    public bool IsPending => Batch is not null;

    /// <summary>The change that a leader proposes now, if any.</summary>
    public CommandBatch? Due =>
        (IsOnTrial && trial.YieldsToCommands) || (NeedsSupporters && _supporters.Count + 1 < setup.Committee.Quorum) ? null : Batch;

    /// <summary>The monotonic time. A host that supplies none gets no pause after a drop, because it would never end.</summary>
    public TimeSpan? Now { get; set; }

    /// <summary>The draft that got no quorum, until another change is pending.</summary>
    public Digest? LastDropped { get; private set; }

    // A salvage stays, because its views order nothing else.
    private bool IsOnTrial => IsPending && salvage.Decision is null && !tree.IsEpochClosed;

    // The one-round protocol must extend a block that f+1 replicas have voted for, so it could not drop the change after proposing it.
    private bool NeedsSupporters => IsOnTrial && setup.Rules.CommitsInOneRound && _draft!.NeedsProgram;

    /// <summary>
    /// Makes a change pending; false if it is rejected. One pending change suffices, since its commit invalidates all others. Only a later
    /// salvage replaces the pending change, which may be stuck.
    /// </summary>
    public bool Take(CommandBatch change, bool isForwarded, ReplicaId? sender)
    {
        // The change may have been verified in another epoch.
        if (tree.IsEpochClosed || EpochChange.NextOf(change) != setup.Committee.Epoch.Next)
            return false;
        NoteSupporter(change, sender);
        var decision = EpochChange.SalvageOf(change);
        if (Batch is not null && Batch.BodyDigest != change.BodyDigest && (decision is null || decision.View <= salvage.Decision?.View))
            return false;
        if (Batch?.BodyDigest == change.BodyDigest && (isForwarded || _isOwn))
            return true;
        if (decision is not null && !salvage.MayFollow(decision, setup.Committee, CountFollowers(decision, sender)))
            return false;
        if (_dropped.Rejects(DraftOf(change).Digest, Now))
            return false;
        if (Batch is null)
        {
            trial.Begin();
            _supporters.Clear();
        }

        (_draft, LastDropped) = (DraftOf(change), null);
        (Batch, _isOwn, salvage.Views.Decision) = (change, !isForwarded, decision);
        _copies = new();
        NoteSupporter(change, sender);
        Forward();
        return true;
    }

    /// <summary>
    /// Forwards the pending epoch change, so that peers start their view timers. A change with a salvage decision is broadcast by every
    /// replica, because it makes this replica skip views that its peers may still be in.
    /// </summary>
    public void Forward()
    {
        if (Batch is not { } change || tree.IsEpochClosed)
            return;
        if (_isOwn || NeedsSupporters || salvage.Decision is not null)
        {
            foreach (var peer in setup.Peers)
                forwarding.ForwardChange(peer, change, _copies);
        }
        else if (leadership.NextProposer != setup.Self)
        {
            forwarding.ForwardChange(leadership.NextProposer, change, _copies);
        }

        forwarding.EnsureTimer();
    }

    public void Drop() => Batch = null;

    public void DropIfFailed()
    {
        if (!IsOnTrial || !trial.Update(Now ?? default, leadership.IsQuorumConnected))
            return;
        (Batch, LastDropped) = (null, _draft!.Digest);
        outbox.Add(new Effect.ChangeDropped(setup.Committee.Epoch.Next, _draft.Digest, _dropped.Add(_draft.Digest, Now)));
    }

    // Peers repeat a change for as long as they hold it.
    private DraftSummary DraftOf(CommandBatch change)
    {
        if (_lastRead?.Change != change.BodyDigest)
            _lastRead = (change.BodyDigest, Summarize(change));
        return _lastRead.Value.Draft;
    }

    private int CountFollowers(Salvage decision, ReplicaId? sender)
    {
        var digest = Digest.Of(decision.Encode());
        if (sender is { } peer && setup.Committee.Contains(peer))
            _followed[peer] = digest;
        return _followed.Values.Count(followed => followed == digest);
    }

    private void NoteSupporter(CommandBatch change, ReplicaId? sender)
    {
        if (NeedsSupporters && sender is { } peer && setup.Committee.Contains(peer) && DraftOf(change) == _draft)
            _supporters.Add(peer);
    }
}
