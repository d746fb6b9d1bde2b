using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Fetches missing blocks on the thread of the <see cref="SyncActor"/>, one head at a time.</summary>
/// <remarks>
/// A fetch descends from a certified head, and each block is proven by the hash in its child. Blocks go into the store, not into memory.
/// Once the gap is closed, the protocol gets them in chunks, oldest first. Large gaps are filled from several peers
/// (<see cref="RangeFetch"/>), and pruned blocks by a snapshot (<see cref="SnapshotFetch"/>). A fetch gives up after asking every peer,
/// because the protocol retries. <paramref name="takeTurn"/> schedules <see cref="OnTurn"/> through the actor's mailbox.
/// </remarks>
internal sealed class Fetching(SyncActor.Setup setup, SyncRequests requests, ILoggingAdapter log, Action takeTurn) : IDisposable
{
    private BlockFetch? _fetch;
    private RangeFetch? _ranges;
    private SnapshotFetch? _snapshot;
    private (Verified<CheckpointCertificate> Certificate, ReplicaId From)? _offer;
    private int _awaitedOffers;
    private Height _given;
    private DateTimeOffset _reminded;

    /// <summary>Starts a fetch unless one is running.</summary>
    public void Start(IActorRef client, Effect.FetchBlocks wanted)
    {
        // The protocol keeps retrying during a snapshot download. A stale request would fetch another snapshot.
        if (_fetch is null && wanted.Above >= _given)
            Continue(_fetch = new BlockFetch(client, wanted.Head, wanted.Above) { Stored = wanted.Stored });
    }

    /// <summary>Fetches a snapshot for an executor that lacks the state below the stored blocks.</summary>
    public void StartState(IActorRef client, BlockId missing)
    {
        if (_fetch is null)
            Continue(_fetch = new BlockFetch(client, missing, Height.Genesis) { IsForState = true });
    }

    public void OnChunkTaken()
    {
        if (_fetch is { } fetch)
            Feed(fetch);
    }

    public void OnExpired(object? purpose)
    {
        switch (purpose)
        {
            case DownwardRequest when _fetch is { } fetch:
                AskNext(fetch);
                break;
            case OfferRequest:
                CountOffer();
                break;
            case RangeFetch.Range range when _fetch is { } fetch && _ranges is { } ranges:
                ranges.Failed(range);
                AskRanges(fetch, ranges);
                break;
            case SnapshotFetch.Piece piece when _snapshot is { } snapshot:
                snapshot.Fail(piece);
                AskPieces(snapshot);
                break;
            default:
                break;
        }
    }

    private void End()
    {
        requests.Clear();
        _snapshot?.Dispose();
        (_fetch, _ranges, _snapshot) = (null, null, null);
    }

    /// <summary>Requests the first block missing from the store, or feeds the protocol if none is missing.</summary>
    private void Continue(BlockFetch fetch)
    {
        if (fetch.Walk(setup.Store))
        {
            log.Info("fetched {0} blocks up to height {1}", fetch.Found, fetch.Above.Number + fetch.Found);
            Feed(fetch);
        }
        else if (fetch.Found >= setup.Settings.MaxBlocks)
        {
            log.Warning(
                "more than {0} blocks are missing: hotstuff.sync.max-blocks does not allow to fetch so many", setup.Settings.MaxBlocks);
            End();
        }
        else if (_ranges is null && RangeFetch.TryBegin(fetch, setup.Settings.MaxResponseBytes) is { } ranges)
        {
            AskRanges(fetch, _ranges = ranges);
        }
        else
        {
            fetch.Asked = 0;
            AskNext(fetch);
        }
    }

    private void AskNext(BlockFetch fetch)
    {
        var ranked = requests.Ranked();
        if (fetch.Asked++ >= ranked.Count)
        {
            End();
            return;
        }

        requests.Ask(ranked[0], new DownwardRequest(), number => WireEncoder.Encode(new BlockRequest(
            ranked[0].Own, setup.Self, number, fetch.Missing, fetch.Above, setup.Settings.MaxResponseBytes)));
    }

    public void OnResponse(object? purpose, BlockResponse response)
    {
        if (purpose is OfferRequest)
            OnOffer(response);
        if (purpose is not DownwardRequest || _fetch is not { } fetch)
            return;
        if (response.Checkpoint is { } checkpoint && checkpoint.Value.Height > fetch.Above)
        {
            if (VerifierOf(checkpoint.Value.Statement.Epoch) is not { } verifier)
            {
                // The checkpoint's epoch is not known here yet.
                requests.HasNot(response.From);
                AskNext(fetch);
                return;
            }

            if (verifier.Verify(checkpoint).Value is not { } certificate)
            {
                requests.Lied(response.From);
                AskNext(fetch);
                return;
            }

            _offer = (certificate, response.From);
            AskForOffers(fetch, except: response.From);
        }
        else if (response.Blocks.IsEmpty || fetch.IsForState)
        {
            // Blocks are no help to the executor, which lacks the state below them.
            requests.HasNot(response.From);
            AskNext(fetch);
        }
        else if (MessageVerifier.VerifyChain(fetch.Missing, [.. response.Blocks.Select(block => block.Value)]) is not { } chain)
        {
            requests.Lied(response.From);
            AskNext(fetch);
        }
        else
        {
            requests.Scores.StayOn();
            Keep(chain);
            // The store ignores blocks below the committed height, so a snapshot overtook this fetch. The protocol will ask again.
            if (setup.Store.Find(fetch.Missing) is null)
                End();
            else
                Continue(fetch);
        }
    }

    /// <summary>The first certificate may be an obsolete one from a liar, so all other peers are asked for theirs.</summary>
    private void AskForOffers(BlockFetch fetch, ReplicaId except)
    {
        _awaitedOffers = 1;
        foreach (var peer in requests.Ranked().Where(peer => peer.Address.Replica != except))
        {
            _awaitedOffers++;
            requests.Ask(peer, new OfferRequest(), number => WireEncoder.Encode(new BlockRequest(
                peer.Own, setup.Self, number, Head: default, fetch.Above, MaxBytes: 1)));
        }

        CountOffer();
    }

    private void OnOffer(BlockResponse response)
    {
        if (response.Checkpoint is { } offered && offered.Value.Height > _offer!.Value.Certificate.Value.Height
            && VerifierOf(offered.Value.Statement.Epoch)?.Verify(offered).Value is { } certificate)
        {
            _offer = (certificate, response.From);
        }

        CountOffer();
    }

    private void CountOffer()
    {
        if (--_awaitedOffers > 0)
            return;
        var (certificate, from) = _offer!.Value;
        log.Info("the blocks below height {0} are gone: fetching the snapshot", certificate.Value.Height.Number);
        AskPieces(_snapshot = new SnapshotFetch(certificate, from, setup, setup.LimitsIn(certificate.Value.Statement.Epoch)));
    }

    private MessageVerifier? VerifierOf(Epoch epoch) => setup.VerifierOf is { } find ? find(epoch) : setup.Verifier;

    private void Keep(ImmutableArray<Verified<Block>> blocks)
    {
        setup.Store.Put([.. blocks.Select(block => block.Value)]);
        setup.Counters.Fetched(blocks.Length);
    }

    private void AskRanges(BlockFetch fetch, RangeFetch ranges)
    {
        var peer = requests.Best();
        while (peer is not null && ranges.Next(setup.Settings.ParallelRequests) is { } range)
        {
            var asked = peer;
            requests.Ask(asked, range, number => WireEncoder.Encode(new RangeRequest(
                asked.Own, setup.Self, number, range.First, range.Count, setup.Settings.MaxResponseBytes)));
            peer = requests.Best();
        }

        if (ranges.IsOver || peer is null)
            Continue(fetch);
    }

    public void OnResponse(object? purpose, RangeResponse response)
    {
        if (purpose is not RangeFetch.Range range || _fetch is not { } fetch || _ranges is not { } ranges)
            return;
        // A certificate of an epoch that is not known here yet cannot be judged.
        if (response.Certificate is not { } certificate || VerifierOf(certificate.Value.Statement.Epoch) is not { } verifier)
        {
            requests.HasNot(response.From);
            ranges.Failed(range);
        }
        else if (response.Blocks.Length > range.Count
            || verifier.VerifyRange(range.First, [.. response.Blocks.Select(block => block.Value)], certificate) is not { } blocks)
        {
            requests.Lied(response.From);
            ranges.Failed(range);
        }
        else
        {
            Keep(blocks);
            ranges.Got(range, blocks.Length);
        }

        AskRanges(fetch, ranges);
    }

    /// <summary>Any request makes a peer keep the checkpoint. The answers are ignored.</summary>
    private void Remind(SnapshotFetch snapshot)
    {
        _reminded = requests.Now;
        foreach (var peer in requests.Ranked())
        {
            requests.Ask(peer, new Reminder(), number => WireEncoder.Encode(new SnapshotRequest(
                peer.Own, setup.Self, number, snapshot.Snapshot, OfManifest: true, Piece: int.MaxValue)));
        }
    }

    private void AskPieces(SnapshotFetch snapshot)
    {
        if (snapshot.FetchesPages && (requests.Now - _reminded).Duration() >= ServedCheckpoints.Reminder)
            Remind(snapshot);
        while (requests.Best() is { } best && snapshot.Next(best, setup.Settings.ParallelRequests) is var (peer, piece))
        {
            requests.Ask(peer, piece, number => WireEncoder.Encode(new SnapshotRequest(
                peer.Own, setup.Self, number, snapshot.Snapshot, piece.OfManifest, piece.Index)
            {
                Pages = piece.Pages?.Request,
            }));
        }

        // The peer that named the checkpoint may be the only one that ever had its snapshot.
        if (snapshot.IsHopeless)
            requests.HasNot(snapshot.NamedBy);
        if (snapshot is { IsHopeless: false, IsIdle: true, IsCopying: true })
            takeTurn();
        else if (snapshot.IsHopeless || snapshot.IsIdle)
            End();
    }

    public void OnResponse(object? purpose, SnapshotResponse response)
    {
        if (purpose is not SnapshotFetch.Piece piece || _snapshot is not { } snapshot)
            return;
        if (!snapshot.Take(piece, response.Piece.Span, response.Total))
        {
            if (response.Piece.IsEmpty)
            {
                requests.HasNot(response.From);
                snapshot.NoteLacking(response.From, requests.Ranked().Count);
            }
            else
            {
                requests.Lied(response.From);
            }
        }

        OnTurn();
    }

    /// <summary>Goes on with a snapshot.</summary>
    public void OnTurn()
    {
        if (_fetch is not { } fetch || _snapshot is not { } snapshot)
            return;
        if (snapshot.Advance() is { } root)
        {
            setup.Counters.FetchedSnapshot();
            var copied = snapshot.CopiedBytes == 0 ? "" : $"; {snapshot.CopiedBytes} bytes of its entries were here already";
            log.Info("fetched the snapshot at height {0}{1}", snapshot.Height.Number, copied);
            if (!fetch.IsForState)
                _given = snapshot.Height;
            fetch.Client.Tell(new ReplicaEvent.CheckpointFetched(root));
            End();
            return;
        }

        AskPieces(snapshot);
    }

    /// <summary>Hands the next chunk to the protocol, oldest first; it answers with <see cref="SyncActor.ChunkTaken"/>.</summary>
    private void Feed(BlockFetch fetch)
    {
        var ids = fetch.TakeChunk();
        var blocks = ids.Select(setup.Store.Find).OfType<Block>().ToList();
        // The fetch is complete, or the protocol has advanced and the store has dropped a block.
        if (ids.Count == 0 || blocks.Count < ids.Count || MessageVerifier.VerifyChain(ids[0], blocks) is not { } chain)
            End();
        else
            fetch.Client.Tell(new ReplicaEvent.BlocksFetched(chain));
    }

    /// <inheritdoc/>
    public void Dispose() => _snapshot?.Dispose();

    private sealed record DownwardRequest;

    private sealed record OfferRequest;

    private sealed record Reminder;
}
