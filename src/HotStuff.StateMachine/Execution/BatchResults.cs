using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>The result of one command.</summary>
/// <param name="Sequence">The command's sequence number.</param>
/// <param name="Status">Its outcome.</param>
/// <param name="Result">The state machine's result, or the reason for <see cref="CommandStatus.Denied"/>; otherwise empty.</param>
public readonly record struct CommandResult(long Sequence, CommandStatus Status, ReadOnlyMemory<byte> Result)
{
    /// <summary>The height of the command's block, as a client reports it. A query for this height sees the command.</summary>
    /// <remarks>0 for <see cref="CommandStatus.ResultForgotten"/>, and on chains with unsigned commands.</remarks>
    public Height Height { get; init; }

    /// <summary>Ignores the height, so that a client's result equals one from the constructor.</summary>
    public bool Equals(CommandResult other) => Sequence == other.Sequence && Status == other.Status && Result.Equals(other.Result);

    /// <inheritdoc/>
    public override int GetHashCode() => Sequence.GetHashCode();
}

/// <summary>The results of one <see cref="CommandBatch"/> in one flat buffer, shared by the reply and the client table.</summary>
/// <remarks>
/// Encoding: for each command its <see cref="CommandStatus"/> (1 byte), the result's length (LEB128, <see cref="Varint"/>) and its bytes.
/// </remarks>
internal sealed class BatchResults
{
    // Every 64th offset is indexed at the first lookup.
    private const int IndexStep = 64;
    private int[]? _index;

    internal BatchResults(ClientId client, long firstSequence, int count, ReadOnlyMemory<byte> encoded, Execution? execution = null)
    {
        Client = client;
        FirstSequence = firstSequence;
        Count = count;
        Encoded = encoded;
        Execution = execution;
    }

    /// <summary>The submitting session.</summary>
    public ClientId Client { get; }

    /// <summary>The first sequence number, at least 1.</summary>
    public long FirstSequence { get; }

    /// <summary>The last sequence number.</summary>
    public long LastSequence => FirstSequence + Count - 1;

    /// <summary>Number of results, at least 1.</summary>
    public int Count { get; }

    /// <summary>The concatenated results.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>Digest and height of the commands; null on chains with unsigned commands.</summary>
    public Execution? Execution { get; }

    /// <summary>The results that all replicas must agree on: <see cref="Encoded"/>, without the reads that are not kept.</summary>
    internal ReadOnlyMemory<byte> Deterministic
    {
        get => field.IsEmpty ? Encoded : field;
        private init => field = value.Equals(Encoded) ? default : value;
    }

    /// <summary>The batch that gave exactly these results, if it <see cref="BatchMarks.WantsReceipts"/>. Never stored.</summary>
    internal CommandBatch? MarkedBatch { get; private init; }

    /// <summary>With <see cref="MarkedBatch"/>: every certified block from this view on is or extends the block of these results.</summary>
    internal View Settled { get; private init; }

    /// <summary>Validates and retains untrusted results, with their execution; null if they are invalid.</summary>
    public static BatchResults? TryRead(
        ClientId client, long firstSequence, int count, ReadOnlyMemory<byte> encoded, Execution? execution)
    {
        if (firstSequence is < 1 or > CommandBatch.MaxSequence || count < 1 || count > encoded.Length / 2)
            return null;

        var rest = encoded.Span;
        for (var i = 0; i < count; i++)
        {
            if (rest.IsEmpty || rest[0] > (byte)CommandStatus.Denied)
                return null;
            var hasResult = rest[0] is (byte)CommandStatus.Executed or (byte)CommandStatus.Denied;
            rest = rest[1..];
            if (!Varint.TryRead(ref rest, out var length) || length > rest.Length || (length > 0 && !hasResult))
                return null;
            rest = rest[length..];
        }

        return rest.IsEmpty ? new BatchResults(client, firstSequence, count, encoded, execution) : null;
    }

    /// <summary>
    /// The digest for <see cref="SignedBytes.Reply(ChainId, ReplicaId, ClientId, Digest)"/>: SHA-256 over each item's first sequence (8
    /// bytes, big-endian), count (4), encoded length (4) and <see cref="Encoded"/>, in order.
    /// </summary>
    public static Digest DigestOf(IReadOnlyList<BatchResults> batch)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> header = stackalloc byte[8 + 4 + 4];
        for (var i = 0; i < batch.Count; i++)
        {
            var results = batch[i];
            var writer = new CanonicalWriter(header);
            writer.Int64(results.FirstSequence);
            writer.Int32(results.Count);
            writer.Int32(results.Encoded.Length);
            hash.AppendData(header);
            hash.AppendData(results.Encoded.Span);
        }

        Span<byte> digest = stackalloc byte[Digest.Size];
        hash.GetHashAndReset(digest);
        return new Digest(digest);
    }

    /// <summary>
    /// The digest for <see cref="SignedBytes.Reply(ChainId, Epoch, ReplicaId, ClientId, Digest)"/> on chains with signed commands: SHA-256
    /// over the items' receipts, in order.
    /// </summary>
    /// <remarks>
    /// A receipt is SHA-256 over first sequence (8 bytes, big-endian), count (4), height (8), command digest (32) and
    /// <see cref="Encoded"/>. Proving one item to a third party thus takes only the signature and the other items' receipts.
    /// </remarks>
    public static Digest ReceiptsOf(IReadOnlyList<BatchResults> batch)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var receipts = new byte[batch.Count * Digest.Size];
        for (var i = 0; i < batch.Count; i++)
            batch[i].WriteReceipt(hash, receipts.AsSpan(i * Digest.Size));
        return Digest.Of(receipts);
    }

    /// <summary>Sets <see cref="MarkedBatch"/> in a copy, if the batch is marked and its commands are the ones that ran.</summary>
    internal BatchResults For(CommandBatch batch, View view = default) =>
        BatchMarks.In(batch.ValidUntil).WantsReceipts && Execution?.Commands == batch.BodyDigest
            ? new(Client, FirstSequence, Count, Encoded, Execution) { MarkedBatch = batch, Settled = view, Deterministic = Deterministic }
            : this;

    /// <summary>Replaces these kept results with the version for the client.</summary>
    internal BatchResults ToSend(ReadOnlyMemory<byte> sent, bool hasReads) =>
        new(Client, FirstSequence, Count, sent, Execution) { Deterministic = hasReads ? Encoded : sent };

    internal Digest ToReceipt()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> receipt = stackalloc byte[Digest.Size];
        WriteReceipt(hash, receipt);
        return new Digest(receipt);
    }

    private void WriteReceipt(IncrementalHash hash, Span<byte> destination)
    {
        Span<byte> header = stackalloc byte[8 + 4 + 8 + Digest.Size];
        var writer = new CanonicalWriter(header);
        writer.Int64(FirstSequence);
        writer.Int32(Count);
        writer.Int64(Execution?.Height.Number ?? 0);
        writer.Digest(Execution?.Commands ?? default);
        hash.AppendData(header);
        hash.AppendData(Encoded.Span);
        hash.GetHashAndReset(destination);
    }

    /// <summary>The results, in order, as slices.</summary>
    public Enumerator GetEnumerator() => new(Encoded, FirstSequence);

    public override string ToString() => $"{Client}:{FirstSequence}+{Count}";

    /// <summary>Finds a result that must be present, in at most <see cref="IndexStep"/> steps once indexed.</summary>
    internal CommandResult Find(long sequence)
    {
        var position = (int)(sequence - FirstSequence);
        _index ??= MakeIndex();
        var start = position / IndexStep;
        var enumerator = new Enumerator(Encoded[_index[start]..], FirstSequence + (start * IndexStep));
        while (enumerator.MoveNext() && enumerator.Current.Sequence < sequence)
        {
        }

        return enumerator.Current;
    }

    private int[] MakeIndex()
    {
        var index = new int[(Count + IndexStep - 1) / IndexStep];
        var enumerator = GetEnumerator();
        for (var i = 0; i < Count; i++)
        {
            if (i % IndexStep == 0)
                index[i / IndexStep] = enumerator.Position;
            enumerator.MoveNext();
        }

        return index;
    }

    /// <summary>Enumerates results without allocating.</summary>
    public struct Enumerator
    {
        private readonly ReadOnlyMemory<byte> _encoded;
        private long _next;

        internal Enumerator(ReadOnlyMemory<byte> encoded, long firstSequence)
        {
            _encoded = encoded;
            _next = firstSequence;
        }

        /// <summary>The current result.</summary>
        public CommandResult Current { get; private set; }

        /// <summary>Offset of the next result.</summary>
        internal int Position { get; private set; }

        /// <summary>Moves to the next result.</summary>
        public bool MoveNext()
        {
            if (Position == _encoded.Length)
                return false;

            var rest = _encoded.Span[Position..];
            var status = (CommandStatus)rest[0];
            rest = rest[1..];
            Varint.TryRead(ref rest, out var length);
            var start = _encoded.Length - rest.Length;
            Current = new CommandResult(_next++, status, _encoded.Slice(start, length));
            Position = start + length;
            return true;
        }
    }
}

/// <summary>Identifies an execution, so that a client can check that its own commands ran.</summary>
/// <param name="Height">The height of the block that ordered the commands.</param>
/// <param name="Commands">Their <see cref="CommandBatch.BodyDigest"/>; zero if the results have been evicted.</param>
/// <param name="Origin">Only in a replica, and only if the commands ran with <see cref="ChainFormat.HasLastingReceipts"/>.</param>
internal readonly record struct Execution(Height Height, Digest Commands, Origin? Origin = null);
