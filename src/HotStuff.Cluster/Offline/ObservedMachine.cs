using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Is told of each command that reaches a state machine.</summary>
internal interface ICommandObserver
{
    void Starting(in CommandContext context, ReadOnlySpan<byte> command);

    void Applied(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result);
}

/// <summary>Runs a state machine as a replica would, and shows its commands and their whole results to an observer.</summary>
internal class ObservedMachine(IStateMachine machine, ICommandObserver observer) : IStateMachine
{
    private readonly ArrayBufferWriter<byte> _result = new();

    public int LatestVersion => machine.LatestVersion;

    public static IStateMachine Of(IStateMachine machine, ICommandObserver observer) =>
        machine is IStoredMachine stored ? new Stored(machine, stored.Store, observer) : new ObservedMachine(machine, observer);

    public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        observer.Starting(context, command);
        _result.ResetWrittenCount();
        machine.Apply(context, command, new CopiedResult((IResultWriter)result, _result));
        result.Write(_result.WrittenSpan);
        observer.Applied(context, command, _result.WrittenSpan);
    }

    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => machine.Query(query, result);

    public void Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result) => machine.Query(context, query, result);

    public string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => machine.WhyDenied(grant, command, isQuery);

    public void Snapshot(IBufferWriter<byte> destination) => machine.Snapshot(destination);

    public IStateSnapshot BeginSnapshot() => machine.BeginSnapshot();

    public void Restore(ReadOnlySpan<byte> snapshot) => machine.Restore(snapshot);

    public void Restore(Stream snapshot) => machine.Restore(snapshot);

    public Digest Digest() => machine.Digest();

    private sealed class Stored(IStateMachine machine, EntryStore store, ICommandObserver observer)
        : ObservedMachine(machine, observer), IStoredMachine
    {
        public EntryStore Store => store;

        public void AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
        {
        }
    }

    /// <summary>Collects a result, while reporting to the state machine the same remaining capacity as a replica would.</summary>
    private sealed class CopiedResult(IResultWriter real, ArrayBufferWriter<byte> copy) : IResultWriter
    {
        public int Room => real.Room;

        public void GiveUp() => real.GiveUp();

        public void Advance(int count) => copy.Advance(count);

        public Memory<byte> GetMemory(int sizeHint = 0) => copy.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => copy.GetSpan(sizeHint);
    }
}
