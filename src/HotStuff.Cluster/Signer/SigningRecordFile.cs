using HotStuff.Consensus;
using HotStuff.Crypto;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Signer;

/// <summary>
/// Stores a <see cref="SigningRecord"/> so that it survives power failures. The file is locked while open. Not thread-safe.
/// </summary>
/// <remarks>
/// The file signed.record has three 4 KiB disk pages. Records alternate between the second and third, so one record is always intact. The
/// first disk page holds a marker: the number of the last fsynced record (8 bytes, big-endian) and its complement. The marker is written
/// after the fsync, and becomes durable with the next record. It distinguishes a corrupted durable record from a torn write.
/// </remarks>
internal sealed class SigningRecordFile : IDisposable
{
    private const string FileName = "signed.record";
    private const int Page = 4096;

    private readonly SafeFileHandle _file;
    private readonly RecordOwner _owner;
    private readonly byte[] _buffer = new byte[SigningRecordCodec.Size];
    private long _number;

    private SigningRecordFile(string path, SafeFileHandle file, RecordOwner owner)
    {
        _file = file;
        _owner = owner;
        (_number, Record) = Read(path);
    }

    public SigningRecord Record { get; private set; }

    /// <summary>Opens or creates the record.</summary>
    /// <exception cref="ConfigurationProblemException">
    /// The record is corrupt, belongs to another replica or chain, is in use or is unwritable.
    /// </exception>
    public static SigningRecordFile Open(string directory, RecordOwner owner)
    {
        var path = Path.Combine(Path.GetFullPath(directory), FileName);
        try
        {
            if (!File.Exists(path))
                Create(path, owner);
            var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            try
            {
                var opened = new SigningRecordFile(path, file, owner);
                // Write the record again, because after a crash it may not have been fsynced yet.
                opened.Write(opened.Record);
                return opened;
            }
            catch
            {
                file.Dispose();
                throw;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationProblemException($"{path}: cannot open the signing record: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>Writes and fsyncs a record.</summary>
    /// <exception cref="IOException">The record may not be durable.</exception>
    public void Write(SigningRecord record)
    {
        _number++;
        SigningRecordCodec.Encode(_owner, _number, record, _buffer);
        RandomAccess.Write(_file, _buffer, OffsetOf(_number));
        DurableFile.FlushData(_file);
        DurableFile.WriteMark(_file, _number);
        Record = record;
    }

    public void Dispose() => _file.Dispose();

    private static long OffsetOf(long number) => Page * (1 + (number & 1));

    private static void Create(string path, RecordOwner owner)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var pages = new byte[3 * Page];
        DurableFile.Mark(pages, 0);
        SigningRecordCodec.Encode(owner, 0, SigningRecord.Empty, pages.AsSpan(Page));
        DurableFile.Create(path, pages, overwrite: false);
    }

    private (long Number, SigningRecord Record) Read(string path)
    {
        (long Number, SigningRecord Record)? latest = null;
        for (var page = 1; page <= 2; page++)
        {
            var read = RandomAccess.Read(_file, _buffer, page * Page);
            if (SigningRecordCodec.TryDecode(_owner, _buffer.AsSpan(0, read), path) is { } found && !(found.Number <= latest?.Number))
                latest = found;
        }

        return latest is { } record && DurableFile.ReadMark(_file) is { } flushed && record.Number >= flushed
            ? record
            : throw new ConfigurationProblemException(
                $"{path}: the signing record is damaged: check the disk, remove the file, and start again; "
                + "this is safe only while the node's data directory, which has the same record, is intact");
    }
}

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
    /// <summary>Size of an encoded record in bytes.</summary>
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
    /// <exception cref="ConfigurationProblemException">The record has a newer version, or belongs to another chain or replica.</exception>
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
                $"{file}: the signing record has version {version}, but this binary reads only versions up to {Version}: "
                + "use the newer binary that wrote it");
        }

        var found = new RecordOwner(new ChainId(reader.Digest()), new ReplicaId(reader.Int32()));
        if (found != owner)
        {
            throw new ConfigurationProblemException(
                $"{file}: this is the signing record of {found.Replica} on chain {found.Chain}, "
                + $"not of {owner.Replica} on chain {owner.Chain}: --record and --key must belong to the same replica");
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
