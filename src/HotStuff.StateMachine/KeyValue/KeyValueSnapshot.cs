using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// A snapshot of a <see cref="KeyValueStore"/>: version (1 byte, 1), number of entries (4), and the entries in order: key length (LEB128),
/// key, value length, value.
/// </summary>
internal sealed class KeyValueSnapshot(FrozenEntries entries) : IStateSnapshot
{
    private const byte Version = 1;

    private bool _hasBegun;

    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        if (!_hasBegun)
        {
            var writer = new CanonicalWriter(destination.GetSpan(1 + 4));
            writer.Byte(Version);
            writer.Int32(entries.Count);
            destination.Advance(writer.Length);
            _hasBegun = true;
        }

        return entries.Read(entry =>
        {
            KeyValueFields.Write(destination, entry.Key);
            KeyValueFields.Write(destination, entry.Value);
            bytes -= KeyValueFields.SizeOf(entry.Key) + KeyValueFields.SizeOf(entry.Value);
            return bytes > 0;
        });
    }

    public void Dispose() => entries.Dispose();

    /// <summary>Reads an untrusted snapshot; throws if it is invalid.</summary>
    public static SortedEntries Read(Stream snapshot)
    {
        var reader = new FieldReader(snapshot);
        var count = ReadCount(reader);
        var entries = new SortedEntries();
        var previous = Array.Empty<byte>();
        for (var i = 0; i < count; i++)
        {
            if (reader.TryReadField() is not { } key || key.Length is 0 or > KeyValueCommand.MaxKeyBytes
                || previous.AsSpan().SequenceCompareTo(key) >= 0 || reader.TryReadField() is not { } value)
            {
                throw new InvalidDataException($"Entry {i} of {count} in the snapshot is malformed or out of order.");
            }

            entries.Add(new Entry(key, value));
            previous = key;
        }

        return reader.IsAtEnd ? entries : throw new InvalidDataException("Further bytes follow the snapshot's last entry.");
    }

    /// <summary>Enumerates entries that were validated when the snapshot was taken or restored; throws if malformed.</summary>
    public static IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole)
    {
        var reader = new FieldReader(snapshot);
        if (isWhole)
            ReadCount(reader);
        while (!reader.IsAtEnd)
        {
            yield return reader.TryReadField() is { } key && reader.TryReadField() is { } value
                ? new SnapshotEntry(key, value, reader.Position)
                : throw new InvalidDataException("An entry in the snapshot is malformed.");
        }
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
