using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Crypto;

/// <summary>The bytes of a <see cref="SigningRecord"/> on disk.</summary>
/// <remarks>
/// Integers big-endian: tag "hotstuff/signing-record", version (1 byte, 1), chain (32), replica (4), number of the write (8), epoch (8),
/// last vote (presence byte; epoch 8, view 8, block 32, phase 1), highest complaint (8), last proposal (presence byte; epoch 8, view 8,
/// block 32), last end (presence byte; epoch 8, height 8, three digests), number of checkpoints (1), each epoch (8), height (8) and two
/// digests, SHA-256 of everything before (32). Later versions keep tag, version and checksum where they are; the rest of <see cref="Size"/>
/// is zero.
/// </remarks>
internal static class SigningRecordCodec
{
    /// <summary>Bytes of an encoded record.</summary>
    public const int Size = 2048;

    private const byte Version = 1;

    private static ReadOnlySpan<byte> Tag => "hotstuff/signing-record"u8;

    public static void Encode(RecordOwner owner, long number, SigningRecord record, Span<byte> destination)
    {
        destination[..Size].Clear();
        var writer = new CanonicalWriter(destination[..(Size - Digest.Size)]);
        writer.Tag(Tag);
        writer.Byte(Version);
        writer.Digest(owner.Chain.Hash);
        writer.Int32(owner.Replica.Index);
        writer.Int64(number);
        writer.Int64(record.Epoch.Number);
        if (writer.Presence(record.LastVote is not null))
            writer.Write(record.LastVote!.Value);
        writer.Int64(record.HighestComplaint.Number);
        if (writer.Presence(record.LastProposal is not null))
        {
            writer.Int64(record.LastProposal!.Epoch.Number);
            writer.Int64(record.LastProposal.View.Number);
            writer.Digest(record.LastProposal.Block.Hash);
        }

        if (writer.Presence(record.LastEnd is not null))
        {
            var end = record.LastEnd!.Value;
            writer.Int64(end.Epoch.Number);
            writer.Int64(end.Height.Number);
            writer.Digest(end.Closing.Hash);
            writer.Digest(end.Opening.Hash);
            writer.Digest(end.Change);
        }

        writer.Byte((byte)record.Checkpoints.Length);
        foreach (var checkpoint in record.Checkpoints)
            writer.Write(checkpoint);
        Digest.Of(destination[..(Size - Digest.Size)]).CopyTo(destination[(Size - Digest.Size)..]);
    }

    /// <summary>Decodes a record and its write number; null if corrupt or torn.</summary>
    /// <exception cref="ConfigurationProblemException">It is of a newer version, or of another chain or replica.</exception>
    public static (long Number, SigningRecord Record)? TryDecode(RecordOwner owner, ReadOnlySpan<byte> encoded, string file)
    {
        if (encoded.Length != Size || !RecordFields.IsSealed(encoded))
            return null;
        var reader = new CanonicalReader(encoded[..^Digest.Size]);
        if (!reader.HasTag(Tag))
            return null;
        var version = reader.Byte();
        if (version > Version)
        {
            throw new ConfigurationProblemException(
                $"{file}: the signing record has version {version}, this program reads up to {Version}: "
                + "start the newer program that wrote it");
        }

        var found = new RecordOwner(new ChainId(reader.Digest()), new ReplicaId(reader.Int32()));
        if (found != owner)
        {
            throw new ConfigurationProblemException(
                $"{file}: this is the signing record of {found.Replica} on chain {found.Chain}, "
                + $"not of {owner.Replica} on chain {owner.Chain}: name the --record and the --key of the same replica");
        }

        var number = reader.Int64();
        var record = new SigningRecord
        {
            Epoch = new Epoch(reader.Int64()),
            LastVote = reader.Byte() == 0 ? null : reader.ReadVote(),
            HighestComplaint = new View(reader.Int64()),
            LastProposal = reader.Byte() == 0 ? null : RecordedStatement.ReadProposal(ref reader),
            LastEnd = reader.Byte() == 0 ? null : RecordedStatement.ReadEnd(ref reader),
        };
        var checkpoints = new CheckpointStatement[reader.Byte()];
        for (var i = 0; i < checkpoints.Length; i++)
            checkpoints[i] = reader.ReadCheckpoint();
        return reader.Failed ? null : (number, record with { Checkpoints = [.. checkpoints] });
    }
}

/// <summary>The replica to which a signing record belongs.</summary>
internal readonly record struct RecordOwner(ChainId Chain, ReplicaId Replica);
