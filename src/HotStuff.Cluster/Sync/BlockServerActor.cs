using System.ComponentModel;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.States;

namespace HotStuff.Cluster;

/// <summary>
/// Serves blocks and snapshot pieces to peers. Small requests cause large replies, so each peer is rate-limited. Excess requests wait in a
/// bounded queue, because a fast honest peer would treat dropped ones as failures.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BlockServerActor : UntypedActor, IWithTimers
{
    /// <summary>How many requests of one peer are answered in an <see cref="Interval"/>.</summary>
    public const int AnswersPerInterval = 32;

    /// <summary>How many requests of one peer wait for the next <see cref="Interval"/>: as many as an honest one has under way.</summary>
    public const int WaitingPerPeer = 64;

    /// <summary>See <see cref="AnswersPerInterval"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly SyncActor.Setup _setup;
    private readonly Dictionary<ReplicaId, Turn> _turns = [];
    private bool _timerRuns;

    /// <summary>Made by <see cref="Props"/>.</summary>
    public BlockServerActor(SyncActor.Setup setup) => _setup = setup;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A peer's request, and the link on which to answer.</summary>
    public sealed record Serve(TokenMessage Request, PeerLink Link);

    /// <summary>Props of the actor.</summary>
    public static Props Props(SyncActor.Setup setup) => Akka.Actor.Props.Create(() => new BlockServerActor(setup));

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Serve serve:
                OnServe(serve);
                break;
            case NewInterval:
                OnNewInterval();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnServe(Serve serve)
    {
        if (!_turns.TryGetValue(serve.Request.From, out var turn))
            _turns.Add(serve.Request.From, turn = new Turn());
        if (turn.Waiting.Count >= WaitingPerPeer)
        {
            _setup.Counters.Refused(Refusal.OverBound);
            return;
        }

        turn.Waiting.Enqueue(serve);
        AnswerWaiting(turn);
    }

    private void OnNewInterval()
    {
        _timerRuns = false;
        foreach (var turn in _turns.Values)
        {
            turn.Answered = 0;
            AnswerWaiting(turn);
        }
    }

    private void AnswerWaiting(Turn turn)
    {
        while (turn.Answered < AnswersPerInterval && turn.Waiting.TryDequeue(out var serve))
        {
            turn.Answered++;
            serve.Link.Target.Tell(Answer(serve.Request, serve.Link.Own), ActorRefs.NoSender);
        }

        if (_timerRuns || turn.Answered == 0)
            return;
        _timerRuns = true;
        Timers.StartSingleTimer(NewInterval.Instance, NewInterval.Instance, Interval);
    }

    private OutboundFrame Answer(TokenMessage request, UInt128 token) => request switch
    {
        BlockRequest blocks => WireEncoder.Encode(Answer(blocks, token)),
        RangeRequest range => WireEncoder.Encode(Answer(range, token)),
        SnapshotRequest piece => WireEncoder.Encode(Answer(piece, token)),
        _ => throw new ArgumentException($"nothing to hand out for {request}", nameof(request)),
    };

    // The requester drops frames above its epoch's block limit, so use the limit of the first block's epoch.
    private int BudgetFor(Block? first, int wanted)
    {
        var limits = _setup.LimitsIn(first?.Epoch ?? Epoch.Genesis);
        return Math.Min(wanted, Math.Min(_setup.Settings.MaxResponseBytes, WireLimits.MaxBlocksBytes(limits)));
    }

    private BlockResponse Answer(BlockRequest request, UInt128 token)
    {
        _setup.Served?.NoteBlocks(request.Above);
        var blocks = new List<Unverified<Block>>();
        var next = _setup.Store.Find(request.Head);
        var budget = BudgetFor(next, request.MaxBytes);
        while (next is not null && next.Height > request.Above && (blocks.Count == 0 || next.Size <= budget))
        {
            blocks.Add(new Unverified<Block>(next));
            budget -= next.Size;
            next = _setup.Store.Find(next.Parent);
        }

        var more = blocks.Count > 0 && next is not null && next.Height > request.Above;
        var isGone = request.Above.Next < _setup.Store.OldestHeight && _setup.Store.CommittedHeight > request.Above;
        return new BlockResponse(token, _setup.Self, request.Request, [.. blocks], more, isGone ? Checkpoint() : null);
    }

    private Unverified<CheckpointCertificate>? Checkpoint() =>
        _setup.Store.Snapshots.All.LastOrDefault(snapshot => snapshot.Certificate is not null)?.Certificate is { } certificate
            ? new Unverified<CheckpointCertificate>(certificate)
            : null;

    private RangeResponse Answer(RangeRequest request, UInt128 token)
    {
        _setup.Served?.NoteBlocks(request.First);
        var blocks = new List<Unverified<Block>>();
        // The next block's QC certifies the last block sent.
        var next = _setup.Store.FindCommitted(request.First);
        var budget = BudgetFor(next, request.MaxBytes);
        Block? child = null;
        while (next is not null && blocks.Count < request.Count && (blocks.Count == 0 || next.Size <= budget)
            && (child = _setup.Store.FindCommitted(next.Height.Next)) is not null)
        {
            blocks.Add(new Unverified<Block>(next));
            budget -= next.Size;
            next = child;
        }

        // A block that opens an epoch or is justified by statuses does not certify its parent, which must be fetched by hash.
        while (blocks.Count > 0 && next is { IsOpening: true } or { Justify.Statement.Phase: Phase.Status })
        {
            blocks.RemoveAt(blocks.Count - 1);
            next = blocks.Count > 0 ? _setup.Store.Find(next.Parent) : next;
        }

        return new RangeResponse(
            token, _setup.Self, request.Request, [.. blocks], blocks.Count > 0 ? new Unverified<QuorumCertificate>(next!.Justify) : null);
    }

    private SnapshotResponse Answer(SnapshotRequest request, UInt128 token)
    {
        var stored = _setup.Store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Manifest.Digest == request.Snapshot);
        if (stored?.Manifest is not { } asked)
            return new SnapshotResponse(token, _setup.Self, request.Request, default, 0);
        if (stored.Certificate is { } certificate && _setup.Checkpoints?.Has(asked) == true)
            _setup.Served?.Note(asked.Height, _setup.LimitsIn(certificate.Statement.Epoch), StateBytes);
        else if (stored.Certificate is { } ofWhole)
            _setup.Served?.NoteWhole(asked.Height, _setup.LimitsIn(ofWhole.Statement.Epoch));
        if (!request.Pages.IsEmpty)
        {
            var entries = _setup.Checkpoints?.Read(asked, all => PageRequest.Answer(all, request.Pages.Span, asked.ChunkBytes));
            return new SnapshotResponse(token, _setup.Self, request.Request, entries ?? default, 0);
        }

        if (!request.OfManifest)
            return new SnapshotResponse(
                token, _setup.Self, request.Request, _setup.Store.Snapshots.ReadChunk(request.Snapshot, request.Piece), 0);
        var (manifest, size) = (asked.Encode(), asked.ChunkBytes);
        var start = (long)request.Piece * size;
        var piece = start < manifest.Length ? manifest.AsMemory((int)start, (int)Math.Min(size, manifest.Length - start)) : default;
        return new SnapshotResponse(token, _setup.Self, request.Request, piece, piece.IsEmpty ? 0 : manifest.Length);

        long StateBytes() => _setup.Checkpoints!.Read(asked, all => all.Bytes);
    }

    /// <summary>Rate limit state of one peer. Only validators are peers, so there are few.</summary>
    private sealed class Turn
    {
        public int Answered { get; set; }

        public Queue<Serve> Waiting { get; } = [];
    }

    private sealed class NewInterval
    {
        public static readonly NewInterval Instance = new();
    }
}
