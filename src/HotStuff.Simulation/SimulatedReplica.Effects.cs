namespace HotStuff.Simulation;

/// <content>The effect interpreter.</content>
internal sealed partial class SimulatedReplica
{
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
            case Effect.Disseminate dissemination:
                _cluster.Send(Node, dissemination.To, new Posted(dissemination.Message));
                break;
            case Effect.Verify { Proposal: var assembled }:
                Schedule(TimeSpan.Zero, () => Verify(assembled));
                break;
            case Effect.Echo echo:
                _echoes.Enqueue(echo.Message);
                break;
            case Effect.Forward forward:
                _cluster.Send(Node, forward.To, new Posted(forward, Id));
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

                break;
            case Effect.Restart restart:
                Sync.Restart(restart.Root);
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
                Sync.Fetch(fetch);
                break;
            case Effect.Refused refused:
                Count(refused.Reason);
                break;
            case Effect.EnteredView entered:
                View = entered.View;
                break;
            case DelayedEffect later:
                Schedule(later.After, () => Interpret(later.Effect));
                break;
            case Effect.RefuseCommands or Effect.Report or Effect.RecordWasOld or Effect.TrustRecord or Effect.ChangeDropped:
                break;
            default:
                throw new ArgumentException($"not an effect: {effect}", nameof(effect));
        }
    }

    private void Broadcast(Effect.Broadcast broadcast)
    {
        var posted = new Posted(broadcast.Message);
        // The replica's own id is among the recipients, so that the message reaches its twin.
        foreach (var peer in Epoch.Committee.Validators)
        {
            if (!broadcast.Except.Contains(peer))
                _cluster.Send(Node, peer, posted);
        }
    }

    private void Verify(AssembledProposal assembled)
    {
        if (assembled.TryDecode(Epoch.Committee.Chain, Epoch.Limits) is { } block)
            Receive(new Posted(new Proposal(block, assembled.Compact.EntryCertificate, assembled.Compact.Signature)), assembled.From);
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
}
