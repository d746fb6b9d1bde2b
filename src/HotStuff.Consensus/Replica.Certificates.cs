using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <content>Certificates, locks, commits and fetching (paper, algorithm 3, lines 16-27).</content>
public sealed partial class Replica
{
    private void OnCertificateFormed(QuorumCertificate certificate)
    {
        if (certificate.Step <= _safety.HighQc.Step)
            return;
        Observe(certificate);
        // Broadcast the QC, unless this replica's next proposal will carry it. That leaves the QCs of earlier phases (paper, algorithm 2,
        // lines 18 and 25), and QCs collected in place of a silent leader. In the one-round protocol every replica forms the QC itself.
        if (_rules.CommitsInOneRound)
            return;
        if (!_rules.EndsView(certificate) || LeaderAfter(certificate) != _self)
            _outbox.Add(new Effect.Broadcast(new NextView(_self, certificate, null)));
    }

    private void Observe(QuorumCertificate certificate)
    {
        if (Ignores(certificate.View, certificate.Block))
            return;
        if (certificate.Step > _safety.HighQc.Step)
        {
            _safety.Observe(certificate);
            _votes.Prune(certificate.Step.Next);
        }

        Apply(certificate);
        if (_tree.Find(certificate.Block) is null)
            NoteMissingBlock(certificate);
        EnterView(_rules.ViewOpenedBy(certificate), EntryReason.QuorumCertificate);
    }

    private void Observe(TimeoutCertificate certificate)
    {
        _safety.Observe(certificate);
        EnterView(certificate.View.Next, EntryReason.TimeoutCertificate);
    }

    private void Apply(QuorumCertificate certificate)
    {
        if (_tree.Find(certificate.Block) is null)
            return;
        _safety.MoveLock(certificate, _tree);
        if (_rules.CommitAfter(certificate, _tree) is { } newest
            && (_endCertificate is not null || !_salvage.Postpones(certificate, newest)))
        {
            Commit(newest, certificate);
        }
    }

    /// <summary>Commits a block and its ancestors, stopping at a closing block.</summary>
    private void Commit(Block newest, QuorumCertificate? certificate = null)
    {
        if (newest.Height <= _tree.Root.Height || (IsClosed && _tree.IsClosed(newest)))
            return;
        // Commands were committed above the closing block, so a quorum without support for epochs has ignored the change. Drop it.
        if (IsClosed)
            _change = null;
        if (_tree.IsClosed(newest))
            newest = _tree.Uncommitted(newest).First(block => EpochChange.In(block) is not null);
        var committed = _tree.Commit(newest);
        foreach (var block in committed)
        {
            _mempool.Remove(block);
            _forwarding.NoteCommitted(block);
            _lanes?.OnCommitted(block);
        }

        if (!committed.IsEmpty)
        {
            var own = certificate?.Block == committed[^1].Id ? certificate : null;
            _outbox.Add(new Effect.Commit(committed) { Certificate = own, Cause = certificate });
            _pacemaker.Committed(committed.Length);
            _orphans.Prune(_tree.Root.View);
            BroadcastEndShare();
        }
    }

    /// <summary>
    /// Current leader. While the block of the QC that opened the view is missing, this is a guess that is good enough for forwarding.
    /// </summary>
    private ReplicaId Leader =>
        !IsTakeover && _rules.EndsView(_safety.HighQc) && _safety.HighQc.View.Next == _pacemaker.View
        && LeaderAfter(_safety.HighQc) is { } leader
            ? leader
            : _leaders.LeaderAfterTimeout(_pacemaker.View);

    /// <summary>Whether a TC gave this view to the deputy.</summary>
    private bool IsTakeover => _leaders.AllowsTakeover && _safety.HighTc?.View.Next == _pacemaker.View;

    private ReplicaId? LeaderAfter(QuorumCertificate certificate) =>
        _tree.Find(certificate.Block) is { } block ? _leaders.LeaderAfter(block) : null;

    private void EnterView(View view, EntryReason reason)
    {
        var (left, complained) = (_pacemaker.View, _pacemaker.Complaining);
        if (!_pacemaker.Enter(view, reason))
            return;
        _oneRound.NoteEntered(view, reason);
        if (complained)
            _outbox.Add(new Effect.StopTimer(TimerKind.Complaint));
        _complaints.Prune(new Step(view, Phase.Generic));
        _outbox.Add(new Effect.EnteredView(view, Leader, reason));
        SendStatus();
        // This replica also sent its vote to the proposer, which may have formed the QC and withheld it from the next leader. Send the QC
        // to that leader, because idle peers would not.
        if (reason == EntryReason.QuorumCertificate && left == _votedToProposerView && view == left.Next && Leader != _self)
            SendCertificates(Leader);
        if (reason != EntryReason.TimeoutCertificate)
            return;
        // Resend the votes, unless a complaint already delivered them.
        if (!complained || left.Next != view)
            ResendVotes(_safety.UncertifiedVotes, Leader);
        if (_rules.WaitsAfterTimeout && Leader != _self)
            SendCertificates(Leader);
    }

    /// <summary>Schedules a fetch, delayed because certificates often overtake their blocks.</summary>
    private void NoteMissingBlock(QuorumCertificate certificate)
    {
        // A justify of statuses is not a QC, so its block cannot be fetched as a certified one. Peers forward that block instead.
        if (certificate.View <= _tree.Root.View || certificate.Statement.Phase == Phase.Status)
            return;
        if (_missing is null || certificate.View > _missing.View)
            _missing = certificate;
        EnsureFetchTimer();
    }

    /// <summary>Accepts the missing block once it and its ancestors have arrived.</summary>
    private void AcceptMissing()
    {
        if (_missing is not { } missing)
            return;
        foreach (var late in _orphans.TakePathTo(missing.Block, _tree))
        {
            if (Accept(late.Block))
                _outbox.Add(new Effect.Keep(late.Block));
        }
    }

    private void EnsureFetchTimer()
    {
        if (_fetchTimerRuns)
            return;
        _fetchTimerRuns = true;
        _outbox.StartTimer(TimerKind.Fetch, _options.Pacemaker.FetchDelay);
    }

    private void OnFetchTimer()
    {
        _fetchTimerRuns = false;
        if (_missing is { } missing && (missing.View <= _tree.Root.View || _tree.Find(missing.Block) is not null))
            _missing = null;
        if ((MissingClosingBlock ?? _missing?.Block) is not { } head)
            return;
        StoreCertifiedOrphans();
        if (_lanes?.HoldsFetch(block => block == head || _orphans.HasChildOf(block)) != true)
            _outbox.Add(new Effect.FetchBlocks(head, _tree.Root.Height) { Stored = _storedHeights });
        EnsureFetchTimer();
    }

    /// <summary>
    /// Stores certified orphans, so that a fetch finds them locally. Downloading them a second time would make catching up use half of the
    /// link.
    /// </summary>
    private void StoreCertifiedOrphans()
    {
        var bytes = _storedOrphans.Root == _tree.Root.Height ? _storedOrphans.Bytes : 0;
        foreach (var block in _orphans.NewlyCertified())
        {
            _lanes?.Settle(block);
            bytes += block.Size;
            if (bytes > _options.Limits.SnapshotBytes)
                continue;
            _outbox.Add(new Effect.Keep(block));
            _storedHeights = _storedHeights.Add(block.Height);
        }

        _storedHeights = _storedHeights.Except(_storedHeights.TakeWhile(height => height <= _tree.Root.Height));
        _storedOrphans = (_tree.Root.Height, bytes);
    }

    /// <summary>
    /// Restarts the tree at a checkpoint; older blocks may be pruned everywhere. The safety record does not depend on commits and stays.
    /// </summary>
    private void OnCheckpoint(Block root)
    {
        if (root.Height <= _tree.Root.Height)
            return;
        _tree.Restart(root);
        // Pending commands may be in the snapshot and never be ordered again. Clients without a response retry.
        if (_mempool.Clear() is { IsEmpty: false } waiting)
            _outbox.Add(new Effect.RefuseCommands(waiting));
        _lanes?.OnSnapshot();
        _outbox.Add(new Effect.Restart(root));
        _pacemaker.Committed(1);
        BroadcastEndShare();
        Apply(_safety.HighQc);
        if (_tree.Find(_safety.HighQc.Block) is null)
            NoteMissingBlock(_safety.HighQc);
    }

    private void OnBlocksFetched(ImmutableArray<Verified<Block>> blocks)
    {
        foreach (var block in blocks.Select(verified => verified.Value))
        {
            if (block.Height <= _tree.Root.Height)
                continue;
            var isNext = block.Height == _tree.Root.Height.Next;
            if (isNext && block.Parent != _tree.Root.Id && _endCertificate is not null && MissingClosingBlock is not null)
                throw new AbandonedStateException(_tree.Root.Height, _committee.Epoch);
            if (!Accept(block, isCertified: true))
                return;
        }
    }
}
