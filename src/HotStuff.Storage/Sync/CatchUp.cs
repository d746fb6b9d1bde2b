namespace HotStuff.Sync;

/// <summary>
/// Fetches missing blocks, or a snapshot if peers have pruned them. It is a pure state machine, which the node and the simulator both run.
/// Not thread-safe.
/// </summary>
/// <remarks>
/// A fetch is a sequence of downloads, and one fetch runs at a time. A fetch that fails just ends, because its requester asks again.
/// <code>
/// Descent ⇄ RangeDownload      then the protocol gets the blocks
///    ↓ peers have pruned them
/// Survey → EvidenceDownload → ManifestDownload → ChunkDownload → PageDownload
/// </code>
/// </remarks>
internal sealed class CatchUp : IDisposable
{
    private const int TimeoutsOfStall = 16;

    private readonly CatchUpSetup _setup;
    private readonly PeerDebts _peers;
    private readonly Downloader _downloader;
    private readonly Offers _offers;
    private readonly CheckpointChoice _choice;
    private readonly List<SyncEffect> _effects = [];
    private Descent? _delivering;
    private (Height Above, TimeSpan Since)? _stall;
    private Height _lastSnapshot;
    private TimeSpan _nextReminder;
    private TimeSpan? _wakeAt;

    public CatchUp(CatchUpSetup setup)
    {
        _setup = setup;
        _peers = new PeerDebts(setup.Self, setup.RequestTimeout);
        _downloader = new Downloader(setup, _peers, _effects.Add);
        _choice = new CheckpointChoice(setup);
        _offers = new Offers(setup, checkpoint => _choice.IsPaused(checkpoint, Now));
    }

    private bool IsIdle => _downloader.Current is null && _delivering is null;

    private TimeSpan Now => _downloader.Now;

    /// <summary>Handles an input at a time that never decreases.</summary>
    public IReadOnlyList<SyncEffect> Handle(SyncInput input, TimeSpan now)
    {
        _downloader.AdvanceTo(now);
        Take(input);
        Run();
        SyncEffect[] effects = [.. _effects];
        _effects.Clear();
        return effects;
    }

    public void Dispose() => _downloader.Begin(null);

    private void Take(SyncInput input)
    {
        switch (input)
        {
            // Ignore a request that was made before the last snapshot was fetched, because it would fetch another snapshot.
            case SyncInput.FetchBlocks fetch when IsIdle && fetch.Wanted.Above >= _lastSnapshot:
                _downloader.Begin(new Descent(_setup, fetch.Wanted, _offers, Keep));
                break;
            case SyncInput.FetchState(var atLeast) when IsIdle:
                _downloader.Begin(new Survey(_offers, Height.Genesis) { IsForState = true, AtLeast = atLeast });
                break;
            case SyncInput.BlocksTaken when _delivering is { } descent:
                Deliver(descent);
                break;
            case SyncInput.SnapshotRejected rejected:
                _setup.Store.Discard(rejected.Root);
                _choice.Reject(rejected.Root, Now);
                _lastSnapshot = default;
                break;
            case SyncInput.Received received:
                _downloader.Receive(received.From, received.Response);
                break;
            case SyncInput.Connected connected:
                _downloader.Connect(connected.Peers);
                break;
            case SyncInput.Woken:
                _wakeAt = null;
                break;
            default:
                break;
        }
    }

    private void Run()
    {
        while (_downloader.Current is { } download && Continue(download) is var next && next != download)
            _downloader.Begin(next);
        if (_downloader.Deadline is { } deadline)
            WakeBy(deadline);
    }

    /// <summary>Returns the same download while it is running, then its successor, or null at the end of the fetch.</summary>
    private Download? Continue(Download download) => download switch
    {
        Descent descent => Continue(descent),
        RangeDownload ranges => ranges.Advance() == Progress.Waiting && _downloader.Fill() ? ranges : ranges.Descent,
        Survey survey => _downloader.Fill() ? survey : BeginSnapshot(survey),
        SnapshotDownload snapshot when snapshot.Attempt.Claim.IsOutdatedBy(_setup.History()) => Discard(snapshot.Attempt),
        EvidenceDownload evidence => Continue(evidence) ?? Abandon(evidence.Attempt),
        SnapshotDownload snapshot => Continue(snapshot),
    };

    private Download? Continue(Descent descent)
    {
        switch (descent.Advance())
        {
            case Progress.Complete:
                Log($"fetched {descent.Found} blocks up to height {descent.Above.Number + descent.Found}");
                _offers.Clear();
                _choice.Reset();
                Deliver(descent);
                return null;
            case Progress.Failed when descent.IsTooLong:
                _effects.Add(new SyncEffect.Log(
                    $"more than {_setup.MaxBlocks} blocks are missing, which exceeds hotstuff.sync.max-blocks",
                    IsWarning: true));
                return null;
            case Progress.Failed:
                return null;
            default:
                break;
        }

        // A faulty peer can offer a checkpoint at any time, and a snapshot may cost far more than the blocks. So one offer is not enough.
        var offers = _offers.Above(descent.Floor).Count;
        if (offers > _peers.MaxFaulty)
            return new Survey(_offers, descent.Floor);
        if (descent.TakeRanges(_peers) is { } ranges)
            return ranges;
        if (_downloader.Fill())
            return descent;

        // No peer has delivered. Fewer than f+1 offers suffice if the other peers lack the blocks, or have been silent for too long to be
        // merely slow.
        if (_stall?.Above != descent.Above)
            _stall = (descent.Above, Now);
        var isHopeless = _downloader.IsScarce || Now - _stall.Value.Since >= TimeoutsOfStall * _setup.RequestTimeout;
        return offers > 0 && isHopeless ? new Survey(_offers, descent.Floor) : null;
    }

    private EvidenceDownload? BeginSnapshot(Survey survey)
    {
        if (_choice.Choose(survey.Offers, survey.IsForState, Now) is not { } attempt)
            return null;
        _offers.Clear();
        var height = attempt.Statement.Height.Number;
        Log(survey.IsForState
            ? $"fetching the state at height {height}"
            : $"the blocks below height {height} are gone: fetching the snapshot");
        _nextReminder = Now;
        return new EvidenceDownload(_setup, attempt);
    }

    private SnapshotDownload? Continue(SnapshotDownload download)
    {
        var attempt = download.Attempt;
        var progress = download.Advance();
        if (progress == Progress.Complete)
            return After(download);
        if (progress == Progress.Failed)
            return null;

        Remind(attempt);
        if (progress == Progress.Working)
        {
            WakeBy(Now);
            return download;
        }

        if (!_downloader.IsScarce)
            return _downloader.Fill() ? download : null;
        if (Now < attempt.LastsUntil && _downloader.Fill())
        {
            WakeBy(attempt.LastsUntil);
            return download;
        }

        return Abandon(attempt);
    }

    private SnapshotDownload? Abandon(SnapshotAttempt attempt)
    {
        _choice.Abandon(attempt, Now);
        return null;
    }

    private SnapshotDownload? Discard(SnapshotAttempt attempt)
    {
        _setup.Store.Discard(attempt.Statement.Block);
        return null;
    }

    private SnapshotDownload? After(SnapshotDownload complete)
    {
        var attempt = complete.Attempt;
        switch (complete)
        {
            case EvidenceDownload:
                return new ManifestDownload(attempt);
            case ManifestDownload { Manifest: { } manifest }:
                return new ChunkDownload(attempt, _setup.Store.BeginChunks(manifest, attempt.Checkpoint!));
            case ChunkDownload chunks when RootOf(chunks) is { } root:
                if (_setup.Store.BeginPages(chunks.Manifest) is { } pages)
                    return new PageDownload(attempt, root, pages);
                Deliver(attempt, root, copiedBytes: 0);
                return null;
            case PageDownload entries:
                Deliver(attempt, entries.Root, entries.CopiedBytes);
                return null;
            default:
                return null;
        }
    }

    private ReplicaEvent.CheckpointFetched? RootOf(ChunkDownload chunks) =>
        _setup.Store.LastBlockOf(chunks.Manifest, chunks.Attempt.Limits) is { } block ? chunks.Attempt.Checkpoint!.Install(block) : null;

    /// <summary>
    /// Makes all peers keep the checkpoint, including peers that get no other request. The requested piece exists in no manifest.
    /// </summary>
    private void Remind(SnapshotAttempt attempt)
    {
        if (Now < _nextReminder)
            return;
        _nextReminder = Now + ServedCheckpoints.Reminder;
        _downloader.Notify(new SyncRequest.Manifest(attempt.Statement.Snapshot, Piece: int.MaxValue));
    }

    private void Keep(IReadOnlyList<Block> blocks)
    {
        _stall = null;
        _setup.Store.Put(blocks);
        _effects.Add(new SyncEffect.CountBlocks(blocks.Count));
    }

    private void Deliver(Descent descent)
    {
        _delivering = null;
        if (descent.TakeOldest() is not { } blocks)
            return;
        _delivering = descent;
        _effects.Add(new SyncEffect.DeliverBlocks(new ReplicaEvent.BlocksFetched(blocks) { Head = descent.Head }));
    }

    private void Deliver(SnapshotAttempt attempt, ReplicaEvent.CheckpointFetched root, long copiedBytes)
    {
        var height = attempt.Statement.Height;
        var copied = copiedBytes == 0 ? "" : $"; {copiedBytes} bytes of its entries were here already";
        Log($"fetched the snapshot at height {height.Number}{copied}");
        if (!attempt.IsForState)
            _lastSnapshot = height;
        _offers.Clear();
        _choice.Complete(attempt);
        _effects.Add(new SyncEffect.DeliverSnapshot(root, attempt.IsForState));
    }

    private void WakeBy(TimeSpan time)
    {
        if (_wakeAt <= time)
            return;
        _wakeAt = time;
        _effects.Add(new SyncEffect.WakeAt(time));
    }

    private void Log(string text) => _effects.Add(new SyncEffect.Log(text));
}
