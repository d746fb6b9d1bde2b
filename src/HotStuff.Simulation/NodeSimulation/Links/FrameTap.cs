using System.Buffers.Binary;

namespace HotStuff.NodeSimulation;

/// <summary>Splits what is written to a stream into frames, each with its four-byte length prefix.</summary>
internal sealed class FrameTap(bool isLittleEndian, Action<byte[]> written)
{
    public const int PrefixSize = sizeof(int);

    private byte[] _partial = [];

    public void Write(ReadOnlyMemory<byte> bytes)
    {
        var rest = _partial.Length == 0 ? bytes.Span : [.. _partial, .. bytes.Span];
        while (rest.Length >= PrefixSize)
        {
            var length = isLittleEndian ? BinaryPrimitives.ReadUInt32LittleEndian(rest) : BinaryPrimitives.ReadUInt32BigEndian(rest);
            if (rest.Length - PrefixSize < length)
                break;
            written(rest[..(PrefixSize + (int)length)].ToArray());
            rest = rest[(PrefixSize + (int)length)..];
        }

        _partial = rest.ToArray();
    }
}
