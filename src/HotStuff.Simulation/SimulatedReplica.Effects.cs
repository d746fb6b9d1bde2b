using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Simulation;

/// <content>The effect interpreter.</content>
public sealed partial class SimulatedReplica
{
    private const int LongestAnswer = 256;

    private void Interpret(Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist persist:
                Disk.Persist(persist.Record, persist.Block);
                break;
            case Effect.Keep keep:
                Disk.Keep(keep.Block);
                break;
            case Effect.Send send:
                _cluster.Send(Node, send.To, new Posted(send.Message));
                break;
            case Effect.Broadcast broadcast:
                Broadcast(broadcast);
                break;
            case Effect.Spread spread:
                _cluster.Send(Node, spread.To, new Posted(spread.Message));
                break;
            case Effect.Verify { Proposal: var assembled }:
                Schedule(TimeSpan.Zero, () => Verify(assembled));
                break;
            case Effect.Echo echo:
                _echoes.Enqueue(echo.Message);
                break;
            case Effect.PassOn passOn:
                _cluster.Send(Node, passOn.To, new Posted(passOn, Id));
                break;
            case Effect.CombineVotes or Effect.CombineComplaints or Effect.CombineEnds:
                Soon(Epoch.Verifier.Combine(effect));
                break;
            case Effect.BeginEpoch begin:
                Begin(begin);
                break;
            case Effect.Commit commit:
                Disk.Commit(commit.Blocks, commit.Certificate);
                foreach (var block in commit.Blocks)
                {
                    var results = State.Execute(block);
                    _replies.AddRange(results);
                    _cluster.Executed(this, block, results);
                }

                CertifySnapshot();

                break;
            case Effect.Restart restart:
                Disk.Restart(
                    _cluster.Replicas.First(replica => replica.HasSnapshotOf(restart.Root))
                        .Committed.Take((int)restart.Root.Height.Number));
                Execute(Disk.Committed);
                _cluster.Executed(this, restart.Root, []);
                break;
            case Effect.StartTimer start:
                StartTimer(start);
                break;
            case Effect.StopTimer stop:
                _timers[(int)stop.Kind] = 0;
                break;
            case Effect.FetchBlocks fetch:
                Fetch(fetch);
                break;
            case Effect.Refused refused:
                Count(refused.Reason);
                break;
            case Effect.EnteredView entered:
                View = entered.View;
                break;
            case Later later:
                Schedule(later.After, () => Interpret(later.Effect));
                break;
            case Effect.RefuseCommands or Effect.Report or Effect.RecordWasOld or Effect.TrustRecord:
                break;
            default:
                throw new ArgumentException($"not an effect: {effect}", nameof(effect));
        }
    }

    private void Broadcast(Effect.Broadcast broadcast)
    {
        var posted = new Posted(broadcast.Message);
        // Includes its own id, to reach its twin.
        foreach (var peer in Epoch.Committee.Members)
        {
            if (!broadcast.Except.Contains(peer))
                _cluster.Send(Node, peer, posted);
        }
    }

    private void Verify(AssembledProposal assembled)
    {
        if (assembled.TryDecode(Epoch.Committee.Chain, Epoch.Limits) is { } block)
            Receive(new Posted(new Proposal(block, assembled.Short.EntryCertificate, assembled.Short.Signature)), assembled.From);
        else
            Count(Refusal.BadPayload);
    }

    private void StartTimer(Effect.StartTimer start)
    {
        var number = ++_timer;
        var kind = (int)start.Timer.Kind;
        _timers[kind] = number;
        _cluster.Schedule(Lasting(start.After), () =>
        {
            if (_timers[kind] != number)
                return;
            _timers[kind] = 0;
            Advance(new ReplicaEvent.TimerFired(start.Timer));
        });
    }

    /// <summary>
    /// Fetches blocks in one round trip: from disk, then from the first peer with a valid response. Peers rotate, since one may be
    /// Byzantine.
    /// </summary>
    private void Fetch(Effect.FetchBlocks fetch)
    {
        var peers = new List<SimulatedReplica>();
        var delay = TimeSpan.FromMilliseconds(1);
        var first = _fetches++;
        for (var i = 0; i < _cluster.Replicas.Count; i++)
        {
            var peer = _cluster.Replicas[(Node + first + i) % _cluster.Replicas.Count];
            var question = new Envelope(Id, peer.Id, fetch, Node, peer.Node);
            var answer = new Envelope(peer.Id, Id, fetch, peer.Node, Node);
            if (peer == this || !peer.IsUp || !_cluster.Deliver(question) || !_cluster.Deliver(answer))
                continue;
            if (peers.Count == 0)
                delay = _cluster.Latency(question) + _cluster.Latency(answer);
            peers.Add(peer);
        }

        Schedule(delay, () =>
        {
            if (Find(fetch, peers) is not { } found || MessageVerifier.VerifyChain(fetch.Head, found) is not { } verified)
            {
                if (FindSnapshot(peers) is { } root)
                    Advance(new ReplicaEvent.CheckpointFetched(MessageVerifier.VerifyChain(root.Id, [root])!.Value[0]));
                return;
            }

            foreach (var block in found)
                Disk.Keep(block);
            Advance(new ReplicaEvent.BlocksFetched(verified));
        });
    }

    /// <summary>The requested blocks, newest first; null if any is unavailable.</summary>
    private List<Block>? Find(Effect.FetchBlocks fetch, List<SimulatedReplica> peers)
    {
        var found = new List<Block>();
        var missing = fetch.Head;
        while (true)
        {
            for (var own = Disk.Find(missing); own is not null && own.Height > fetch.Above; own = Disk.Find(missing))
            {
                found.Add(own);
                missing = own.Parent;
            }

            if (found.Count > 0 && found[^1].Height == fetch.Above.Next)
                return found;
            var run = peers.Select(peer => peer.Answer(missing, fetch.Above))
                .FirstOrDefault(run => MessageVerifier.VerifyChain(missing, run) is not null);
            if (run is null)
                return null;
            found.AddRange(run);
            missing = run[^1].Parent;
        }
    }

    /// <summary>The last block of the peers' latest certified snapshot in this epoch; null unless it is ahead.</summary>
    private Block? FindSnapshot(List<SimulatedReplica> peers)
    {
        var (epoch, own) = (Epoch.Committee.Epoch, Disk.Committed.Count);
        return peers.Where(peer => peer.Behaviour is null)
            .Select(peer => peer.Committed.Take(_cluster.Certified).Skip(own).LastOrDefault(block => block.Epoch == epoch))
            .OfType<Block>()
            .MaxBy(block => block.Height);
    }

    private bool HasSnapshotOf(Block block) =>
        Disk.Committed.Count >= block.Height.Number && Disk.Committed[(int)block.Height.Number - 1].Id == block.Id;

    private bool HasPruned(Height height) => height.Number < Math.Min(_cluster.Certified, Disk.Committed.Count);

    /// <summary>A snapshot is certified when a quorum has executed its last block.</summary>
    private void CertifySnapshot()
    {
        if (_cluster.KeptBlocks is { } kept && Disk.Committed.Count / kept * kept is var height && height > _cluster.Certified
            && _cluster.Replicas.Count(replica => IsIn(Epoch, replica) && replica.Committed.Count >= height) >= Epoch.Committee.Quorum)
        {
            _cluster.Certified = height;
        }

        static bool IsIn(SimulatedEpoch epoch, SimulatedReplica replica) => epoch.Committee.Contains(replica.Id);
    }

    private List<Block> Answer(BlockId head, Height above)
    {
        var answer = new List<Block>();
        for (var id = head; answer.Count < LongestAnswer;)
        {
            var kept = Disk.Find(id);
            if ((Behaviour is { } behaviour ? behaviour.Answer(id, kept) : kept) is not { } block
                || block.Height <= above || HasPruned(block.Height))
                break;
            answer.Add(block);
            id = block.Parent;
        }

        return answer;
    }
}
