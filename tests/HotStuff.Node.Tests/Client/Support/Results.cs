using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests.Support;

internal static class Results
{
    /// <summary>Results of a batch in which every command ran.</summary>
    public static BatchResults Of(CommandBatch batch, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> apply, Height height = default, Digest? commands = null, Origin? origin = null)
    {
        var encoded = new ArrayBufferWriter<byte>();
        foreach (var command in batch)
            Append(encoded, CommandStatus.Executed, apply(command).Span);
        return BatchResults.TryRead(batch.Client, batch.FirstSequence, batch.Count, encoded.WrittenMemory, ExecutionOf(batch, height, commands, origin))!;
    }

    /// <summary>Results of a batch in which all commands have the same status.</summary>
    public static BatchResults Of(CommandBatch batch, CommandStatus status, Digest? commands = null)
    {
        var encoded = new ArrayBufferWriter<byte>();
        for (var i = 0; i < batch.Count; i++)
            Append(encoded, status, []);
        return BatchResults.TryRead(batch.Client, batch.FirstSequence, batch.Count, encoded.WrittenMemory, ExecutionOf(batch, new Height(9), commands))!;
    }

    /// <summary>The result of one command.</summary>
    public static BatchResults Of(ClientId client, long sequence, CommandStatus status, params byte[] result)
    {
        var encoded = new ArrayBufferWriter<byte>();
        Append(encoded, status, result);
        return BatchResults.TryRead(client, sequence, 1, encoded.WrittenMemory)!;
    }

    private static Execution? ExecutionOf(CommandBatch batch, Height height, Digest? commands, Origin? origin = null) =>
        batch.IsSigned ? new Execution(height, commands ?? batch.BodyDigest, origin) : null;

    private static void Append(ArrayBufferWriter<byte> encoded, CommandStatus status, ReadOnlySpan<byte> result)
    {
        encoded.Write((ReadOnlySpan<byte>)[(byte)status]);
        encoded.Advance(Varint.Write(encoded.GetSpan(Varint.MaxSize), result.Length));
        encoded.Write(result);
    }
}
