using System.Buffers;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Stores and signs snapshots, and combines the replicas' shares into checkpoint certificates.</summary>
/// <remarks>
/// It prunes only below the previous certified checkpoint, so a slightly lagging replica still finds blocks. If a quorum certifies a
/// different snapshot, this replica's state is wrong, and the executor replaces it with that snapshot.
/// </remarks>
internal sealed class SnapshotActor : UntypedActor, IWithTimers
{
    /// <summary>Limit of uncertified snapshots. They could pile up, because Byzantine replicas may withhold shares.</summary>
    public const int MostUncertified = 2;

    /// <summary>The first interval for resending this replica's share until a certificate forms.</summary>
    public static readonly TimeSpan Repetition = TimeSpan.FromSeconds(2);

    private static readonly Backoff Pauses = new(Repetition, TimeSpan.FromSeconds(16));

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private SnapshotSetup _setup;
    private CheckpointShares _shares;
    private PeersSnapshot _peers = PeersSnapshot.Empty;
    private CheckpointShare? _own;
    private TimeSpan _pause;
    private CheckpointCertificate? _last;
    private readonly Dictionary<Height, int> _differing = [];
    private readonly SnapshotPieces _pieces;
    private IActorRef _executor = ActorRefs.Nobody;

    // Snapshots up to this height may be of a state that has turned out to be wrong.
    private Height? _wrongUpTo;

    private SnapshotActor(SnapshotSetup setup)
    {
        _setup = setup;
        _shares = new CheckpointShares(setup.Committee.Quorum);
        _pieces = new SnapshotPieces(setup.Store.Snapshots, epoch => setup.Membership.Now.LimitsIn(epoch), _log);
        _last = setup.Store.Snapshots.All.LastOrDefault(snapshot => snapshot.Certificate is not null)?.Certificate;
        // Resume a snapshot that was still uncertified at shutdown.
        if (setup.Store.Snapshots.All is [.., { Certificate: null } taken] && taken.Height <= setup.Store.CommittedHeight
            && MaySign(setup.Store.FindCommitted(taken.Height))
            && (_own = Sign(taken.Manifest)) is not null)
        {
            _shares.Add(_own);
        }
    }

    internal static Props Props(SnapshotSetup setup) => ActorProps.Of(() => new SnapshotActor(setup));

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The first block after which no checkpoint has confirmed the state.</summary>
    private Height Unconfirmed => (_last?.Height ?? Height.Genesis).Next;

    protected override void PreStart()
    {
        _setup.Peers.Tell(new PeersActor.Subscribe(Self));
        ResendAfter(Repetition);
    }

    protected override void PostStop() => _pieces.Close();

    protected override void OnReceive(object message)
    {
        switch ((message as CheckpointFromPeer)?.Verified ?? message)
        {
            case Piece piece:
                Sender.Tell(new PieceTaken(piece.Block.Id, StorePiece(piece)));
                break;
            case Verified<CheckpointShare> share:
                OnShare(share.Value);
                break;
            case Verified<CheckpointCertificate> certificate:
                OnCertificate(certificate.Value);
                break;
            case CurrentEpoch current:
                _setup = _setup with { Committee = current.Committee, Signer = current.StatementSigner, Verifier = current.Verifier };
                _shares = new CheckpointShares(_setup.Committee.Quorum);
                _own = null;
                break;
            case ExecutorReady ready:
                _executor = ready.Executor;
                break;
            case ResendShare:
                BroadcastShare(waited: _pause);
                break;
            case PeersChanged changed:
                var hasNewLink = changed.Peers.Links.Any(link => changed.IsNew(link.Address.Replica, _peers));
                _peers = changed.Peers;
                if (hasNewLink && _pause > Repetition)
                    ResendAfter(Repetition);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Stores a piece and signs the snapshot once complete. True if no more pieces are wanted.</summary>
    private bool StorePiece(Piece piece)
    {
        if (piece.Block.Height <= _last?.Height || piece.Block.Height <= _wrongUpTo)
        {
            _pieces.Close();
            return true;
        }

        var (wantsMore, whole) = _pieces.Write(piece);
        if (whole is null)
            return !wantsMore;
        if (MaySign(piece.Block) && (_own = Sign(whole)) is not null)
        {
            _shares.Add(_own);
            BroadcastShare(waited: TimeSpan.Zero);
        }

        Certify(whole.Height);
        return true;
    }

    /// <summary>
    /// Only the validators of a block's epoch sign its checkpoint, and only until they know that epoch's end. If a restore has ended it,
    /// they may have signed a lost block of the same height.
    /// </summary>
    private bool MaySign(Block? block) =>
        block?.Epoch == _setup.Committee.Epoch && Counts(block.Epoch) && _setup.Committee.Contains(_setup.Signer.Replica);

    /// <summary>Signatures of an ended epoch may be of another history, and must not discard the state.</summary>
    private bool Counts(Epoch epoch) => _setup.Membership.Now.History.EndOf(epoch) is null;

    /// <summary>Null if the signer has already signed a conflicting snapshot, or lacks the epoch's keys.</summary>
    private CheckpointShare? Sign(SnapshotManifest manifest)
    {
        var statement = new CheckpointStatement(_setup.Committee.Epoch, manifest.Height, manifest.Block, manifest.Digest);
        var signature = _setup.Signer.SignShare(_setup.Committee.Scope.Checkpoint(statement));
        return signature == Signature.None ? null : new CheckpointShare(statement, new SignatureShare(_setup.Signer.Replica, signature));
    }

    private void BroadcastShare(TimeSpan waited)
    {
        if (_own is null)
            return;
        ResendAfter(Pauses.After(waited));
        // A removed node gets no digests, with which it could test guesses of the later state.
        var known = _setup.Membership.Now;
        foreach (var link in _peers.Links.Concat(_peers.ConnectedObservers).Where(link => !known.HasRemoved(link.Address.Replica)))
        {
            // What has waited for the whole pause may be the last copy.
            if (waited == TimeSpan.Zero || !((link.Target as PeerRef)?.Backlog.Age >= waited))
                link.Target.Tell(WireEncoder.Encode(_own, link.Own), ActorRefs.NoSender);
        }
    }

    private void ResendAfter(TimeSpan pause) => Timers.StartSingleTimer(nameof(ResendShare), new ResendShare(), _pause = pause);

    private void OnShare(CheckpointShare share)
    {
        if (Find(share.Statement.Height)?.Certificate is { } certificate)
        {
            // Send the certificate to the share's signer, which is still collecting shares for it.
            if (_peers.Find(share.Share.Signer) is { } link)
                link.Target.Tell(
                    WireEncoder.Encode(
                        new CheckpointNotice(link.Own, _setup.Signer.Replica, new Unverified<CheckpointCertificate>(certificate))),
                    ActorRefs.NoSender);
        }
        else if ((_last is null || share.Statement.Height > _last.Height) && Counts(share.Statement.Epoch))
        {
            _shares.Add(share);
            Certify(share.Statement.Height);
        }
    }

    /// <summary>Forms the certificate once the local snapshot and a quorum of shares exist.</summary>
    private void Certify(Height height)
    {
        if (Find(height) is not { } own || !Counts(_setup.Committee.Epoch))
            return;
        if (_shares.QuorumAt(height) is not var (statement, shares))
        {
            Compare(own.Manifest);
            return;
        }

        var combined = _setup.Verifier.Combine(statement, shares);
        if (combined.Certificate is { } certificate)
            OnCertificate(certificate.Value);
        else
            _shares.Remove(height, combined.BadSigners);
    }

    /// <summary>
    /// Logs the replicas with a different state. If no quorum can agree, it removes the snapshot, so that a repaired state machine replays
    /// from the last certified one.
    /// </summary>
    private void Compare(SnapshotManifest own)
    {
        var others = _shares.Differing(new CheckpointStatement(_setup.Committee.Epoch, own.Height, own.Block, own.Digest));
        if (others.Count <= _differing.GetValueOrDefault(own.Height))
            return;
        _differing[own.Height] = others.Count;
        if (others.Count > _setup.Committee.MaxFaulty)
            _setup.Checksums.MarkDiverged(own.Height, since: Unconfirmed);
        if (_shares.MayAgree(own.Height, _setup.Committee.Size))
        {
            _log.Warning(
                "after block {0} the state of {1} is not that of this replica: one of them is faulty",
                own.Height.Number,
                NodeOwners.Of(Context.System).Labels(others));
            return;
        }

        _log.Error(
            "the replicas have different states after block {0}, which all of them executed: the state machine is not deterministic. "
            + "Snapshots are no longer certified. Fix the state machine, stop all replicas, and start them with the new binary: "
            + "they re-execute from the last certified snapshot",
            own.Height.Number);
        _setup.Backend.Distrust();
        _setup.Store.Snapshots.Remove(own.Digest);
        if (_own?.Statement.Height == own.Height)
            _own = null;
    }

    private void OnCertificate(CheckpointCertificate certificate)
    {
        if (certificate.Height <= _last?.Height || Find(certificate.Height) is not { } snapshot)
            return;
        if (!Counts(certificate.Statement.Epoch))
            return;
        // The commit is durable before its certificate. So at a start, a certified snapshot above the last commit is a fetched one.
        _setup.Store.Flush();
        if (snapshot.Manifest.Digest == certificate.Statement.Snapshot)
            Keep(certificate);
        else
            DiscardState(certificate);
        _last = certificate;
        if (_own?.Statement.Height <= certificate.Height)
            _own = null;
        _shares.Prune(certificate.Height);
        _differing.Clear();
    }

    private void Keep(CheckpointCertificate certificate)
    {
        _setup.Store.Snapshots.Certify(certificate);
        _setup.Archive?.Certified(certificate);
        if (_last is { } before)
            Prune(before.Height);
        _log.Info(
            "the snapshot at height {0} is certified; the oldest block is that of height {1}",
            certificate.Height.Number,
            _setup.Store.OldestHeight.Number);
    }

    /// <summary>Stopping instead would cost the chain a vote, and before typed format 4 any reader can cause a divergence.</summary>
    private void DiscardState(CheckpointCertificate certificate)
    {
        _log.Error(
            "the state of this replica at height {0} is not the one that a quorum has: its disk or memory is faulty, it runs another "
            + "state machine than the others, or its state machine is not deterministic (hotstuff rehearse finds the command); "
            + "fetching the certified state",
            certificate.Height.Number);
        _setup.Checksums.MarkDiverged(certificate.Height, since: Unconfirmed);
        // The wrong entries have the name of the certified ones until the fetch ends, so a restart must verify them.
        _setup.Backend.Distrust();
        // A replica that diverges at every checkpoint must still prune.
        if (_last is { } before)
            Prune(before.Height);
        foreach (var wrong in _setup.Store.Snapshots.All.Where(snapshot => snapshot.Certificate is null))
            _setup.Store.Snapshots.Remove(wrong.Manifest.Digest);
        (_own, _wrongUpTo) = (null, _setup.Store.CommittedHeight);
        _executor.Tell(new ExecutorActor.ReplaceState(certificate));
    }

    private void Prune(Height below)
    {
        var served = _setup.Served.Keep();
        _setup.Store.Prune(served.Append(below).Min());
        _setup.Store.Snapshots.Prune(served.Append(below).Min());
        foreach (var between in _setup.Store.Snapshots.All.Where(snapshot => snapshot.Height < below && !served.Contains(snapshot.Height)))
            _setup.Store.Snapshots.Remove(between.Manifest.Digest);
        _setup.Backend.Prune();
    }

    private StoredSnapshot? Find(Height height) => _setup.Store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Height == height);

    /// <summary>Introduces the executor, which replaces a wrong state.</summary>
    internal sealed record ExecutorReady(IActorRef Executor);

    /// <summary>
    /// The next bytes of the snapshot taken after a block; answered with <see cref="PieceTaken"/>. A piece for another block aborts the
    /// current snapshot.
    /// </summary>
    internal sealed record Piece(Block Block, ReadOnlySequence<byte> Contents, bool IsLast);

    /// <summary>Acknowledges a piece. <paramref name="IsOver"/> means that no more are wanted.</summary>
    internal sealed record PieceTaken(BlockId Block, bool IsOver);

    private sealed record ResendShare;
}
