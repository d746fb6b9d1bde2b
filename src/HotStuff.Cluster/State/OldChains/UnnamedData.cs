using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Judges data by its state, if neither the directory nor the chain names the state machine.</summary>
/// <remarks>The stored commands prove nothing: a client could submit those of another state machine, to lock out the right one.</remarks>
internal sealed class UnnamedData(MachineFile file, IStateMachine machine, NodeSettings settings)
{
    private readonly MachineViews _views = MachineViews.Of(machine);
    private StateOrigin? _saved;

    /// <summary>Starts the backend, before any block is executed.</summary>
    /// <exception cref="ConfigurationProblemException">Another state machine has written the saved state.</exception>
    public void Load(IStateBackend backend, Height committed)
    {
        try
        {
            backend.Start(committed);
        }
        catch (InvalidDataException e)
        {
            throw new StoreException($"{settings.DataDirectory} has a snapshot that this state machine cannot read: {e.Message}", e);
        }

        _saved = _views.Origin;
        if (_saved is StateOrigin.Foreign)
            throw file.Foreign(machine.StateMachineName, EntryViews.LooksTyped(((IStoredMachine)machine).Store.Entries));
    }

    /// <summary>After the replay, names the directory if the saved state was this state machine's.</summary>
    public void Conclude(IStateBackend backend, StoredChecksums? checksums, ILoggingAdapter log)
    {
        if (_saved is not StateOrigin.Own)
        {
            // The right program must not resume from a state in which this one has skipped its commands.
            backend.Distrust();
            if (_views.Origin is StateOrigin.Own)
                return;
            checksums?.Withdraw(Height.Genesis);
            log.Warning("{0}", file.Doubt(machine.StateMachineName));
        }
        // hotstuff node falls back to the key-value store, whose entries look like those of any StoredStateMachine.
        else if (machine.StateMachineName is not MachineNames.KeyValue || settings.Machine is not null)
        {
            file.Record(machine);
        }
    }
}
