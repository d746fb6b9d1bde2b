using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.Hosting.Tests.Support;

/// <summary>The application of these tests: a number that commands add to. One command makes it throw.</summary>
internal sealed class Counter : IStateMachine
{
    public const string Complaint = "this number is cursed";

    private const long Cursed = 13;

    private long _value;

    /// <summary>Adds to the counter of a chain, and returns the new value.</summary>
    public static async Task<long> AddAsync(IHotStuffClient client, long number) => Read((await client.SubmitAsync(Bytes(number))).Result);

    /// <summary>Submits the command that crashes every replica.</summary>
    public static Task CurseAsync(IHotStuffClient client) => client.SubmitAsync(Bytes(Cursed)).AsTask();

    public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        var number = command.Length == 8 ? BinaryPrimitives.ReadInt64BigEndian(command) : 0;
        _value += number == Cursed ? throw new InvalidOperationException(Complaint) : number;
        Snapshot(result);
    }

    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Snapshot(result);

    public void Snapshot(IBufferWriter<byte> destination) => destination.Write(Bytes(_value));

    public void Restore(ReadOnlySpan<byte> snapshot) =>
        _value = snapshot.Length == 8 ? BinaryPrimitives.ReadInt64BigEndian(snapshot) : throw new InvalidDataException("not a counter");

    public Digest Digest() => SnapshotDigest.Of(Snapshot);

    private static byte[] Bytes(long number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    private static long Read(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes.Span);
}
