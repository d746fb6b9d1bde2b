using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The format of a <see cref="StoredStateMachine"/>'s full snapshots. It lets a state machine with an existing chain keep its snapshot
/// bytes unchanged, so that old and new replicas agree. Calls may come from any thread.
/// </summary>
/// <remarks>
/// <see cref="IProvableState.ReadEntries"/> restores the state. It must fill in <see cref="SnapshotEntry.End"/> and support starting at an
/// entry only if the state machine itself is an <see cref="IProvableState"/>.
/// </remarks>
public interface ISnapshotFormat : IProvableState
{
    /// <summary>Writes the bytes before the first entry; by default none.</summary>
    /// <param name="count">Counts the entries. On disk this takes a full scan.</param>
    /// <param name="destination">Receives the bytes.</param>
    void WriteStart(Func<long> count, IBufferWriter<byte> destination)
    {
    }

    /// <summary>Writes an entry. Entries come in ascending order of keys.</summary>
    void WriteEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, IBufferWriter<byte> destination);
}

/// <summary>Version (1 byte, 1), number of entries (4), and the entries in order: key length (LEB128), key, value length, value.</summary>
internal sealed class KeyValueFormat : ISnapshotFormat
{
    private const byte Version = 1;

    public static KeyValueFormat Instance { get; } = new();

    public void WriteStart(Func<long> count, IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 4));
        writer.Byte(Version);
        writer.Int32(checked((int)count()));
        destination.Advance(writer.Length);
    }

    public void WriteEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, IBufferWriter<byte> destination)
    {
        KeyValueFields.Write(destination, key);
        KeyValueFields.Write(destination, value);
    }

    public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole)
    {
        var reader = new FieldReader(snapshot);
        var count = isWhole ? ReadCount(reader) : int.MaxValue;
        for (var i = 0; i < count && (isWhole || !reader.IsAtEnd); i++)
        {
            yield return reader.TryReadField() is { } key && reader.TryReadField() is { } value
                ? new SnapshotEntry(key, value, reader.Position)
                : throw new InvalidDataException($"Entry {i} in the snapshot is malformed.");
        }

        if (!reader.IsAtEnd)
            throw new InvalidDataException("The snapshot has extra bytes after its last entry.");
    }

    private static int ReadCount(FieldReader reader)
    {
        var head = new CanonicalReader(reader.Take(1 + 4));
        var version = head.Byte();
        var count = head.Int32();
        return !head.Failed && version == Version && count >= 0
            ? count
            : throw new InvalidDataException("These bytes are not a snapshot of a key-value store of this version.");
    }
}
