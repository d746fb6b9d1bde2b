using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>
/// A state machine whose results show how many commands ran before, so that no command can run twice unnoticed. A command's first byte is
/// the length of its result.
/// </summary>
internal sealed class CountingMachine : IStateMachine
{
    public List<byte[]> Applied { get; } = [];

    public static byte[] ResultOf(long runsBefore, ReadOnlySpan<byte> command)
    {
        var result = new byte[8 + (command.IsEmpty ? 0 : command[0])];
        BinaryPrimitives.WriteInt64BigEndian(result, runsBefore);
        return result;
    }

    public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        result.Write(ResultOf(Applied.Count, command));
        Applied.Add(command.ToArray());
    }

    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write(query);

    public void Snapshot(IBufferWriter<byte> destination)
    {
        foreach (var command in Applied)
        {
            destination.Write([(byte)command.Length]);
            destination.Write(command);
        }
    }

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        Applied.Clear();
        while (!snapshot.IsEmpty)
        {
            Applied.Add(snapshot.Slice(1, snapshot[0]).ToArray());
            snapshot = snapshot[(1 + snapshot[0])..];
        }
    }

    public Digest Digest() => SnapshotDigest.Of(Snapshot);
}

internal static class Make
{
    public static readonly ChainId Chain = new(Digest.Of("test"u8));

    public static ClientId Client(int number) => new((UInt128)number);

    public static CommandBatch Batch(int client, long first, int count, Func<long, byte[]>? command = null) =>
        Formats.Default.Batch(client, first, count, command);

    public static CommandBatch Batch(this Formats formats, int client, long first, int count, Func<long, byte[]>? command = null) =>
        formats.CreateBatch(
            Client(client), first, [.. Enumerable.Range(0, count).Select(i => (ReadOnlyMemory<byte>)(command?.Invoke(first + i) ?? []))]);

    public static CommandBatch Batch(int client, long first, params byte[][] commands) =>
        Formats.Default.Batch(client, first, commands);

    public static CommandBatch Batch(this Formats formats, int client, long first, params byte[][] commands) =>
        formats.Batch(client, first, commands.Length, s => commands[s - first]);

    public static Block Block(long height, params CommandBatch[] batches) => Formats.Default.Block(height, batches);

    public static Block Block(this Formats formats, long height, params CommandBatch[] batches) =>
        formats.CreateBlock(
            Chain, Epoch.Genesis, new View(height), new Height(height), new ReplicaId(0), Consensus.Block.GenesisCertificate(Chain), batches);

    public static IReadOnlyList<BatchResults> Execute(this ReplicatedState state, params CommandBatch[] batches) =>
        state.Execute(new Formats(state.Limits).Block(state.Height.Number + 1, batches));

    public static byte[] Snapshot(Action<IBufferWriter<byte>> snapshot)
    {
        var writer = new ArrayBufferWriter<byte>();
        snapshot(writer);
        return writer.WrittenSpan.ToArray();
    }

    public static List<CommandResult> List(BatchResults results)
    {
        var list = new List<CommandResult>();
        foreach (var result in results)
            list.Add(result);
        return list;
    }

    public static List<CommandStatus> Statuses(BatchResults results) => List(results).ConvertAll(result => result.Status);

    public static List<string> Hex(BatchResults results) =>
        List(results).ConvertAll(result => $"{result.Sequence} {result.Status} {Convert.ToHexString(result.Result.Span)}");
}
