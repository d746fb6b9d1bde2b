using System.Buffers.Binary;
using System.Numerics;

namespace HotStuff.StateMachine;

/// <summary>CRC-32C over a sequence of byte strings. Replicas compare these values, so the computation must never change.</summary>
internal static class Checksum
{
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        checksum = BitOperations.Crc32C(checksum, ~(uint)bytes.Length);
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            checksum = BitOperations.Crc32C(checksum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var one in bytes)
            checksum = BitOperations.Crc32C(checksum, one);
        return checksum;
    }
}
