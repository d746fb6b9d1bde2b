namespace HotStuff.Consensus;

/// <summary>The epoch change that waits for a block.</summary>
internal sealed class PendingChange(
    ProtocolSetup setup, BlockTree tree, Leadership leadership, Forwarding forwarding, ChangeTrial trial, Outbox outbox)
{
    // The other validators that have forwarded the pending draft, and so would vote for it.
    private readonly HashSet<ReplicaId> _supporters = [];
    private readonly DroppedDrafts _dropped = new();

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

    private bool IsOnTrial => IsPending && !tree.IsEpochClosed;

    // The one-round protocol must extend a block that f+1 replicas have voted for, so it could not drop the change after proposing it.
    private bool NeedsSupporters => IsOnTrial && setup.Rules.CommitsInOneRound && _draft!.NeedsProgram;

    /// <summary>Makes a change pending; false if it is rejected. One suffices, since its commit invalidates all others.</summary>
    public bool Take(CommandBatch change, bool isForwarded, ReplicaId? sender)
    {
        // The change may have been verified in another epoch.
        if (tree.IsEpochClosed || EpochChange.NextOf(change) != setup.Committee.Epoch.Next)
            return false;
        NoteSupporter(change, sender);
        if (Batch is not null && Batch.BodyDigest != change.BodyDigest)
            return false;
        if (Batch is not null && (isForwarded || _isOwn))
            return true;
        if (_dropped.Rejects(DraftOf(change).Digest, Now))
            return false;
        if (Batch is null)
        {
            trial.Begin();
            _supporters.Clear();
        }

        (_draft, LastDropped) = (DraftOf(change), null);
        (Batch, _isOwn) = (change, !isForwarded);
        _copies = new();
        NoteSupporter(change, sender);
        Forward();
        return true;
    }

    /// <summary>Forwards the pending epoch change, so that peers start their view timers.</summary>
    public void Forward()
    {
        if (Batch is not { } change || tree.IsEpochClosed)
            return;
        if (_isOwn || NeedsSupporters)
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

    private void NoteSupporter(CommandBatch change, ReplicaId? sender)
    {
        if (NeedsSupporters && sender is { } peer && setup.Committee.Contains(peer) && DraftOf(change) == _draft)
            _supporters.Add(peer);
    }
}
