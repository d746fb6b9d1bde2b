using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Replaces the replica when the epoch changes.</content>
public sealed partial class ConsensusActor
{
    private ReplicaEvent? _checkpointAfterWrite;

    private void EnterFrom(ReplicaEvent.CheckpointFetched checkpoint, ReplicaEpochs epochs)
    {
        // A write under way would put the old epoch's record over the new one.
        if (_group is { IsEmpty: false })
        {
            _checkpointAfterWrite = checkpoint;
            return;
        }

        // The snapshot may have them.
        _earlyBatches.TakeAll();
        EnterEpoch(epochs.GoOnFrom(checkpoint.Root.Value), [], lanes: null);
        DrainFollowUps();
    }

    /// <summary>Switches to the next epoch's replica if this epoch has ended.</summary>
    private void BeginNextEpoch()
    {
        if (_interpreter.NextEpoch is not { } begin)
            return;
        var epochs = _setup.Epochs ?? throw new InvalidOperationException("the epoch ended where there is only one");
        EnterEpoch(epochs.Begin(begin), begin.Waiting, _interpreter.Dissemination?.Lanes);
    }

    private void EnterEpoch((Replica Replica, Effect Executed) next, ImmutableArray<CommandSegment> waiting, Disseminator? lanes)
    {
        _setup.Executor.Tell(next.Executed);
        _setup = _setup with
        {
            Replica = next.Replica,
            Verifier = _setup.Epochs!.Verifier,
            Filter = _setup.Misbehave?.Invoke(next.Replica)
        };
        _interpreter = new EffectInterpreter(_setup, Context.GetLogger()) { Peers = _interpreter.Peers };
        _interpreter.OpenLanes(lanes);
        _operated.Enter(_setup);
        Step(new ReplicaEvent.Started());
        ReportLostPeers(except: PeersSnapshot.Empty);
        if (!waiting.IsEmpty)
            Step(new ReplicaEvent.CommandsArrived(waiting, PassedOn: false));
        foreach (var (from, batch) in _earlyBatches.TakeAll())
            TakeSpread(from, batch);
    }
}
