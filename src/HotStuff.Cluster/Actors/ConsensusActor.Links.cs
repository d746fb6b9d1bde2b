using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Changes of links, and the messages of dissemination on them.</content>
public sealed partial class ConsensusActor
{
    private readonly EarlyBatches _earlyBatches = new();

    private void OnPeersChanged(PeersChanged changed)
    {
        var before = _interpreter.Peers;
        _interpreter.Peers = changed.Peers;
        ReportLostPeers(except: before);
        foreach (var peer in changed.ToCatchUp(before))
        {
            var authenticated = new ReplicaEvent.PeerProven(peer);
            if (!_operated.Withholds(authenticated, ActorRefs.NoSender))
                Process(authenticated);
        }

        DrainFollowUps();
    }

    private void OnSpread(object message)
    {
        _interpreter.SetTime();
        if (message is not SpreadEvent spread)
            _interpreter.Dissemination?.OnPoll();
        else if (_group is { IsFull: true })
            _setup.Counters.Refused(Refusal.OverBound);
        else
            TakeSpread(spread.From, spread.Message);
        _interpreter.Dissemination?.Flush(Context);
        DrainFollowUps();
    }

    private void TakeSpread(ReplicaId from, SpreadMessage message)
    {
        _interpreter.Dissemination?.Lanes.Receive(from, message);
        if (message is not LaneBatch batch)
            return;
        if (_interpreter.Dissemination is not null)
            Step(new ReplicaEvent.CommandsArrived([batch.Segment], PassedOn: true) { ForwardedBy = from });
        else if (_setup.SpreadAbove > 0)
            _earlyBatches.Add(from, batch, _setup.Replica.MempoolBytes);
    }
}
