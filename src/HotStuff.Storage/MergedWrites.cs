using System.Buffers.Binary;
using System.Runtime.ExceptionServices;

namespace HotStuff.Storage;

/// <summary>What a write must survive as soon as it returns. It then holds for all earlier writes too.</summary>
internal enum Survives
{
    CleanStop,
    Crash,
    PowerLoss,
}

/// <summary>
/// Collects small write batches, and gives them to RocksDB as one. Each of its writes takes a system call that extends its log, which a
/// vote does not need, because the <see cref="VoteLog"/> has it. Thread-safe.
/// </summary>
/// <remarks>
/// A write batch, as in RocksDB's log: sequence number (8), number of changes (4, little-endian), changes. Each change takes one sequence
/// number, whether its batch is merged or not, so recovery need not know about merging.
/// </remarks>
internal sealed class MergedWrites(NativeDatabase database)
{
    private const int CountAt = 8;
    private const int HeaderBytes = CountAt + 4;

    private readonly Lock _gate = new();
    private readonly byte[] _merged = new byte[VoteLog.MaxBatchBytes];
    private int _length = HeaderBytes;
    private int _count;
    private ExceptionDispatchInfo? _failure;

    /// <summary>Returns the sequence number of the batch's last change.</summary>
    public ulong Add(WriteBatch batch)
    {
        var changes = batch.Content[HeaderBytes..];
        lock (_gate)
        {
            _failure?.Throw();
            if (changes.TryCopyTo(_merged.AsSpan(_length)))
            {
                _length += changes.Length;
                _count += batch.Count;
            }
            else
            {
                Apply();
                Write(batch);
            }

            return database.LatestSequenceNumber + (ulong)_count;
        }
    }

    /// <summary>Writes the collected batches to RocksDB, without an fsync.</summary>
    public void Apply()
    {
        lock (_gate)
        {
            if (_count == 0)
                return;
            _failure?.Throw();
            BinaryPrimitives.WriteInt32LittleEndian(_merged.AsSpan(CountAt), _count);
            using var batch = new WriteBatch(_merged.AsSpan(0, _length));
            Write(batch);
            (_length, _count) = (HeaderBytes, 0);
        }
    }

    private void Write(WriteBatch batch)
    {
        try
        {
            database.Write(batch);
        }
        catch (RocksException e)
        {
            // A reader may get this exception instead of the writer. A retry could use other sequence numbers than the vote log has.
            _failure = ExceptionDispatchInfo.Capture(e);
            throw;
        }
    }
}
