using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Replaces the replica when the epoch changes.</content>
public sealed partial class ConsensusActor
{
    private void EnterFrom(ReplicaEvent.CheckpointFetched checkpoint, ReplicaEpochs epochs)
    {
        // A write in flight would overwrite the new epoch's safety record with the old one.
        if (_group is { IsEmpty: false })
        {
            _checkpointAfterWrite = checkpoint;
            return;
        }

        var next = epochs.EnterAtCheckpoint(checkpoint.Root.Value);
        EnterEpoch(next, _driver.JoinEpoch(next.Replica, Now));
        DrainFollowUps();
    }

    private void EnterFromDeferredCheckpoint()
    {
        if (_checkpointAfterWrite is not { } checkpoint)
            return;
        _checkpointAfterWrite = null;
        OnLocalEvent(checkpoint, sender: null);
    }

    /// <summary>Switches to the next epoch's replica if this epoch has ended.</summary>
    private void BeginNextEpoch()
    {
        if (_interpreter.NextEpoch is not { } begin)
            return;
        var epochs = _setup.Epochs ?? throw new InvalidOperationException("the epoch ended, but this actor was set up without epochs");
        var next = epochs.Begin(begin);
        EnterEpoch(next, _driver.BeginEpoch(next.Replica, begin, Now));
    }

    private void EnterEpoch((Replica Replica, Effect Executed) next, IReadOnlyList<ReplicaEvent> firstInputs)
    {
        _setup.Executor.Tell(next.Executed);
        _setup = _setup with
        {
            Replica = next.Replica,
            Verifier = _setup.Epochs!.Verifier,
            Filter = _setup.Misbehave?.Invoke(next.Replica)
        };
        _interpreter = new EffectInterpreter(_setup, _driver, Context.GetLogger()) { Peers = _interpreter.Peers };
        _operated.Enter(_setup);
        foreach (var input in firstInputs)
            Step(input);
    }
}
