using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests.Support;

internal static class Results
{
    /// <summary>Results of a segment in which every command ran.</summary>
    public static SegmentResults Of(CommandSegment segment, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> apply, Height height = default, Digest? commands = null)
    {
        var encoded = new ArrayBufferWriter<byte>();
        foreach (var command in segment)
            Append(encoded, CommandStatus.Executed, apply(command).Span);
        return SegmentResults.TryRead(segment.Client, segment.FirstSequence, segment.Count, encoded.WrittenMemory, ExecutionOf(segment, height, commands))!;
    }

    /// <summary>Results of a segment in which all commands have the same status.</summary>
    public static SegmentResults Of(CommandSegment segment, CommandStatus status, Digest? commands = null)
    {
        var encoded = new ArrayBufferWriter<byte>();
        for (var i = 0; i < segment.Count; i++)
            Append(encoded, status, []);
        return SegmentResults.TryRead(segment.Client, segment.FirstSequence, segment.Count, encoded.WrittenMemory, ExecutionOf(segment, new Height(9), commands))!;
    }

    /// <summary>The result of one command.</summary>
    public static SegmentResults Of(ClientId client, long sequence, CommandStatus status, params byte[] result)
    {
        var encoded = new ArrayBufferWriter<byte>();
        Append(encoded, status, result);
        return SegmentResults.TryRead(client, sequence, 1, encoded.WrittenMemory)!;
    }

    private static Execution? ExecutionOf(CommandSegment segment, Height height, Digest? commands) =>
        segment.IsSigned ? new Execution(height, commands ?? segment.BodyDigest) : null;

    private static void Append(ArrayBufferWriter<byte> encoded, CommandStatus status, ReadOnlySpan<byte> result)
    {
        encoded.Write((ReadOnlySpan<byte>)[(byte)status]);
        encoded.Advance(Varint.Write(encoded.GetSpan(Varint.MaxSize), result.Length));
        encoded.Write(result);
    }
}
