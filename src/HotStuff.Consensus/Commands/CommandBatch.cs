using System.Runtime.CompilerServices;

namespace HotStuff.Consensus;

/// <summary>Identity of a client batch. Clients never reuse sequence numbers.</summary>
internal readonly record struct BatchKey(ClientId Client, long FirstSequence, int Count)
{
    /// <summary>
    /// A hash code that resists hash flooding like <see cref="ClientId.GetHashCode"/>, since a client also chooses its sequence numbers.
    /// </summary>
    public override int GetHashCode() =>
        HashCode.Combine(Client.GetHashCode(), (int)(FirstSequence >> 32), (int)FirstSequence, Count);
}

/// <summary>
/// Client batch: one client's consecutive commands. It remains a slice of the received bytes from socket to state machine, without
/// per-command objects.
/// </summary>
/// <remarks>
/// Encoding, big-endian: client (16 bytes), first sequence (8), count (4), body length (4), body. The body holds each command's length
/// (LEB128, at most 5 bytes) and bytes. Signed batches set the count's highest bit and have a <see cref="BatchProof"/> before the body.
/// </remarks>
internal sealed class CommandBatch
{
    /// <summary>Bytes before proof and body.</summary>
    public const int HeaderSize = ClientId.Size + 8 + 4 + 4;

    /// <summary>Largest sequence number. Clients start at 1.</summary>
    public const long MaxSequence = long.MaxValue / 2;

    private const int SignedFlag = int.MinValue;

    private readonly int _bodyStart;
    private StrongBox<Digest>? _bodyDigest;

    private CommandBatch(ClientId client, long firstSequence, int count, bool isSigned, ReadOnlyMemory<byte> encoded)
    {
        Client = client;
        FirstSequence = firstSequence;
        Count = count;
        Encoded = encoded;
        _bodyStart = HeaderSize + (isSigned ? BatchProof.Size : 0);
    }

    /// <summary>Submitting client.</summary>
    public ClientId Client { get; }

    /// <summary>First sequence number, at least 1.</summary>
    public long FirstSequence { get; }

    /// <summary>Command count, at least 1.</summary>
    public int Count { get; }

    /// <summary>Header and body.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>Batch identity.</summary>
    public BatchKey Key => new(Client, FirstSequence, Count);

    /// <summary>The length-prefixed commands.</summary>
    public ReadOnlyMemory<byte> Body => Encoded[_bodyStart..];

    /// <summary>Cached SHA-256 of <see cref="Body"/>.</summary>
    public Digest BodyDigest => (_bodyDigest ??= new StrongBox<Digest>(Digest.Of(Body.Span))).Value;

    /// <summary>Whether a signature is present, valid or not.</summary>
    public bool IsSigned => _bodyStart > HeaderSize;

    /// <summary>Client authentication; null if unsigned.</summary>
    public BatchProof? Proof => IsSigned ? BatchProof.Read(EncodedProof) : null;

    /// <summary>Copies the batch into its own array, so that it does not keep a larger message in memory.</summary>
    internal CommandBatch Copy() => new(Client, FirstSequence, Count, IsSigned, Encoded.ToArray());

    internal ReadOnlyMemory<byte> EncodedProof => Encoded[HeaderSize.._bodyStart];

    /// <summary>Last height that may order the batch.</summary>
    public Height ValidUntil => Proof?.ValidUntil ?? new Height(long.MaxValue);

    /// <summary>Whether the two batches differ at most in their signature and its expiry.</summary>
    internal bool HasSameCommands(CommandBatch other) =>
        other == this
        || (other.Key == Key && other.Encoded.Length == Encoded.Length
            && (IsSigned ? other.BodyDigest == BodyDigest : other.Body.Span.SequenceEqual(Body.Span)));

    /// <summary>Encodes an unsigned batch.</summary>
    public static CommandBatch Create(ClientId client, long firstSequence, IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var encoded = Encode(HeaderSize, firstSequence, commands);
        WriteHeader(encoded, client, firstSequence, commands.Count, encoded.Length - HeaderSize);
        return new CommandBatch(client, firstSequence, commands.Count, isSigned: false, encoded);
    }

    /// <summary>Encodes and signs a nonempty batch. Sequence numbers start at 1; <paramref name="validUntil"/> is inclusive.</summary>
    public static CommandBatch Create(
        ChainId chain, IClientSigner signer, long firstSequence, Height validUntil, IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var encoded = Encode(HeaderSize + BatchProof.Size, firstSequence, commands);
        Sign(encoded, chain, signer, firstSequence, commands.Count, validUntil);
        return new CommandBatch(signer.Client, firstSequence, commands.Count, isSigned: true, encoded);
    }

    /// <summary>Writes header and proof before an already encoded body. Returns the body's digest.</summary>
    public static Digest Sign(Span<byte> encoded, ChainId chain, IClientSigner signer, long firstSequence, int count, Height validUntil)
    {
        var body = encoded[(HeaderSize + BatchProof.Size)..];
        WriteHeader(encoded, signer.Client, firstSequence, count | SignedFlag, body.Length);
        var digest = Digest.Of(body);
        var signature = signer.Sign(SignedBytes.Commands(chain, signer.Client, firstSequence, count, validUntil, digest));
        BatchProof.Write(encoded[HeaderSize..], validUntil, signer.PublicKey.Span, signature);
        return digest;
    }

    private static byte[] Encode(int bodyStart, long firstSequence, IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(firstSequence, 1);
        ArgumentOutOfRangeException.ThrowIfZero(commands.Count);
        var encoded = new byte[bodyStart + commands.Sum(command => Varint.SizeOf(command.Length) + command.Length)];
        var position = bodyStart;
        foreach (var command in commands)
        {
            position += Varint.Write(encoded.AsSpan(position), command.Length);
            command.Span.CopyTo(encoded.AsSpan(position));
            position += command.Length;
        }

        return encoded;
    }

    /// <summary>Writes a header and returns its size.</summary>
    public static int WriteHeader(Span<byte> destination, ClientId client, long firstSequence, int count, int bodyLength)
    {
        var writer = new CanonicalWriter(destination);
        writer.UInt128(client.Value);
        writer.Int64(firstSequence);
        writer.Int32(count);
        writer.Int32(bodyLength);
        return writer.Length;
    }

    /// <summary>
    /// Slices one batch off untrusted bytes; null if malformed. Validates every command length, so later readers need not.
    /// </summary>
    public static CommandBatch? TryRead(ref ReadOnlyMemory<byte> bytes, int maxCommandBytes)
    {
        var reader = new CanonicalReader(bytes.Span);
        var client = new ClientId(reader.UInt128());
        var firstSequence = reader.Int64();
        var stated = reader.Int32();
        var isSigned = (stated & SignedFlag) != 0;
        var count = stated & ~SignedFlag;
        var bodyLength = reader.Int32();
        if (isSigned)
            reader.Take(BatchProof.Size);
        var body = reader.Take(bodyLength);
        if (reader.Failed || count < 1 || count > body.Length || firstSequence is < 1 or > MaxSequence)
            return null;

        for (var i = 0; i < count; i++)
        {
            if (!Varint.TryRead(ref body, out var length) || length > maxCommandBytes || length > body.Length)
                return null;
            body = body[length..];
        }

        if (!body.IsEmpty)
            return null;

        var batch = new CommandBatch(client, firstSequence, count, isSigned, bytes[..reader.Position]);
        bytes = bytes[reader.Position..];
        return batch;
    }

    /// <summary>Reads a block payload; null if malformed or over the limits.</summary>
    public static IReadOnlyList<CommandBatch>? TryReadAll(ReadOnlyMemory<byte> payload, int maxCommands, int maxCommandBytes)
    {
        if (payload.IsEmpty)
            return [];

        var batches = new List<CommandBatch>();
        long commands = 0;
        while (!payload.IsEmpty)
        {
            if (TryRead(ref payload, maxCommandBytes) is not { } batch || (commands += batch.Count) > maxCommands)
                return null;
            batches.Add(batch);
        }

        return batches;
    }

    /// <summary>
    /// Reads a block payload; null if malformed or over the limits. Batches must be signed if and only if the chain requires it; epoch
    /// changes never are. Does not verify signatures.
    /// </summary>
    public static IReadOnlyList<CommandBatch>? TryReadAll(ReadOnlyMemory<byte> payload, ProtocolLimits limits) =>
        TryReadAll(payload, limits.MaxBlockCommands, limits.MaxCommandBytes) is { } batches
        && batches.All(batch => batch.IsSigned == (limits.Format.HasSignedCommands && !EpochChange.IsChange(batch)))
            ? batches
            : null;

    /// <summary>Enumerates commands as slices.</summary>
    public Enumerator GetEnumerator() => new(this);

    public override string ToString() => $"{Client}:{FirstSequence}+{Count}";

    /// <summary>Allocation-free command enumerator.</summary>
    public struct Enumerator
    {
        private readonly ReadOnlyMemory<byte> _body;
        private int _position;

        internal Enumerator(CommandBatch batch)
        {
            _body = batch.Body;
            Sequence = batch.FirstSequence - 1;
        }

        /// <summary>The sequence number of <see cref="Current"/>.</summary>
        public long Sequence { get; private set; }

        /// <summary>The command's bytes.</summary>
        public ReadOnlyMemory<byte> Current { get; private set; }

        /// <summary>Moves to the next command.</summary>
        public bool MoveNext()
        {
            if (_position == _body.Length)
                return false;

            var rest = _body.Span[_position..];
            var before = rest.Length;
            Varint.TryRead(ref rest, out var length);
            var start = _position + (before - rest.Length);
            Current = _body.Slice(start, length);
            _position = start + length;
            Sequence++;
            return true;
        }
    }
}
