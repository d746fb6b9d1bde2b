using System.Buffers.Binary;
using System.Numerics;

namespace HotStuff.Storage;

/// <summary>
/// Distinguishes a torn tail of RocksDB's log, which a power loss may leave, from corruption that could hide a vote. RocksDB rejects both
/// if the file's new length reached the disk before its new content.
/// </summary>
/// <remarks>
/// The log consists of 32 KiB blocks, and no record crosses a block boundary. A record, little-endian: masked CRC-32C of everything after
/// the length (4), content length (2), type (1), log number (4, only in recycled log files), content. A longer write is split into first,
/// middle and last records. Writes are fsynced in order, so no intact write follows an unfinished one. An empty log may follow an
/// unfinished write, if the next startup was interrupted too.
/// </remarks>
internal static class UnfinishedLog
{
    private const int BlockBytes = 32 * 1024;
    private const int ShortHeader = 7;
    private const int LongHeader = 11;
    private const int TypeAt = 6;

    /// <summary>Whether the only defect in a database's logs is an unfinished last write.</summary>
    public static bool IsIn(string directory)
    {
        bool? isUnfinished = false;
        foreach (var log in Directory.GetFiles(directory, "*.log").Order(StringComparer.Ordinal))
            isUnfinished = isUnfinished is { } before ? IsUnfinishedAfter(log, before) : null;
        return isUnfinished == true;
    }

    /// <summary>
    /// Whether the last write is unfinished after reading one more log file; null if an intact write follows an unfinished one.
    /// </summary>
    private static bool? IsUnfinishedAfter(string log, bool isUnfinished)
    {
        using var file = File.OpenRead(log);
        var block = new byte[BlockBytes];
        var isBegun = false;
        while (file.ReadAtLeast(block, block.Length, throwOnEndOfStream: false) is > 0 and var length)
        {
            // A remainder shorter than a header is padding at the end of a block.
            for (var rest = block.AsSpan(0, length); rest.Length >= ShortHeader;)
            {
                if (LengthOf(rest) is not { } recordLength)
                {
                    // The next block begins with a record again.
                    (isUnfinished, isBegun) = (true, false);
                    break;
                }

                var (isFirst, isMiddle, isLast) = PartOf(rest[TypeAt]);
                var isComplete = isLast && (isFirst || isBegun);
                if (isComplete && isUnfinished)
                    return null;
                isBegun = !isLast && (isFirst || (isMiddle && isBegun));
                rest = rest[recordLength..];
            }
        }

        return isUnfinished || isBegun;
    }

    /// <summary>The length of the intact record at the beginning, with its header; null when there is none.</summary>
    private static int? LengthOf(ReadOnlySpan<byte> rest)
    {
        var header = rest[TypeAt] is >= 5 and <= 8 ? LongHeader : ShortHeader;
        var length = header + BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
        return rest[TypeAt] != 0 && length <= rest.Length && BinaryPrimitives.ReadUInt32LittleEndian(rest) == Checksum(rest[TypeAt..length])
            ? length
            : null;
    }

    private static (bool IsFirst, bool IsMiddle, bool IsLast) PartOf(byte type) => type switch
    {
        2 or 6 => (true, false, false),
        3 or 7 => (false, true, false),
        4 or 8 => (false, false, true),
        // A complete record, or metadata about the log itself.
        _ => (true, false, true),
    };

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var one in bytes)
            crc = BitOperations.Crc32C(crc, one);
        return BitOperations.RotateRight(~crc, 15) + 0xa282ead8;
    }
}
