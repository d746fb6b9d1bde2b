using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A session's identity: a fresh key with signed commands, otherwise a number. Only <see cref="Client"/> is thread-safe.</summary>
internal sealed class ClientIdentity(ChainId chain, ChainHeights heights, ClientId number, Lazy<ClientSigner>? key) : IDisposable
{
    /// <summary>
    /// Validity of a batch in blocks, so that replicas eventually drop abandoned commands. At a few thousand blocks per second it lasts
    /// five minutes, ten times the default timeout.
    /// </summary>
    internal const long Lifetime = 1_000_000;

    /// <summary>The session id. A signed session fixes it at first use.</summary>
    public ClientId Client => Signer?.Client ?? number;

    public int SegmentOverhead => CommandSegment.HeaderSize + (key is null ? 0 : SegmentProof.Size);

    private ClientSigner? Signer => key?.Value;

    public static ClientIdentity Unsigned(ClientOptions options, ChainHeights heights) =>
        new(options.Genesis.ChainId, heights, options.ClientId ?? new ClientId(options.Runtime.RandomNumber()), null);

    /// <summary>
    /// Creates a session whose birth height is the height at its first use, because replicas reject new sessions with a birth height below
    /// that of an evicted one.
    /// </summary>
    public static ClientIdentity Signed(ClientOptions options, ChainHeights heights)
    {
        var chain = options.Genesis.ChainId;
        return new ClientIdentity(chain, heights, default, new Lazy<ClientSigner>(CreateKey));

        ClientSigner CreateKey() => ClientSigner.Create(
            chain, new Height(Math.Min(heights.Known.Number, ClientId.MaxBirth)), options.Runtime.RandomBytes(32), heights.History);
    }

    /// <summary>Whether replicas in that history accept the session. Unsigned sessions belong to all.</summary>
    public bool IsOf(Digest history) => Signer is null || Signer.HistoryId == history;

    /// <summary>Signs the replica's nonce to open the session; null for unsigned sessions, which Hello opens.</summary>
    public OpenSession? Open(ReplicaId replica, ByteString nonce) =>
        Signer is { } signer ? HandshakeMessages.OpenSession(chain, replica, signer, nonce) : null;

    /// <summary>Completes a batch with its commands at offset <see cref="SegmentOverhead"/>.</summary>
    public PendingSegment Seal(Memory<byte> encoded, long firstSequence, int count, bool wantsReceipts, long now)
    {
        if (Signer is null)
        {
            CommandSegment.WriteHeader(encoded.Span, Client, firstSequence, count, encoded.Length - CommandSegment.HeaderSize);
            return new PendingSegment(firstSequence, count, Message(encoded), now);
        }

        var validUntil = ReceiptMark.ValidUntil(heights.Known.Number + Lifetime, wantsReceipts);
        var commands = CommandSegment.Sign(encoded.Span, chain, Signer, firstSequence, count, validUntil);
        return new PendingSegment(firstSequence, count, Message(encoded), now) { Commands = commands, ValidUntil = validUntil };
    }

    /// <summary>Signs a batch again as its expiry nears.</summary>
    /// <remarks>A false <paramref name="stated"/> height is harmless: commands that stay valid too long still execute only once.</remarks>
    public void Refresh(PendingSegment segment, Height stated = default)
    {
        var height = Math.Max(heights.Known.Number, Math.Min(stated.Number, long.MaxValue / 4));
        if (Signer is null || segment.ValidUntil.Number - height > Lifetime / 2)
            return;

        // Copy, because the earlier message may still be queued.
        var encoded = segment.Message.Segment.ToByteArray();
        segment.ValidUntil = ReceiptMark.ValidUntil(height + Lifetime, ReceiptMark.IsIn(segment.ValidUntil));
        CommandSegment.Sign(encoded, chain, Signer, segment.FirstSequence, segment.Count, segment.ValidUntil);
        segment.Message = Message(encoded);
    }

    public void Dispose()
    {
        if (key is { IsValueCreated: true })
            key.Value.Dispose();
    }

    private static Submit Message(ReadOnlyMemory<byte> encoded) => new() { Segment = UnsafeByteOperations.UnsafeWrap(encoded) };
}

/// <summary>Collects commands with consecutive sequence numbers into one encoded <see cref="CommandSegment"/>.</summary>
internal sealed class SegmentBuilder(ClientIdentity identity)
{
    private const int InitialBytes = 4096;

    private byte[] _buffer = [];
    private int _length;
    private long _firstSequence;
    private bool _wantsReceipts;

    public int Count { get; private set; }

    public int Size => Count == 0 ? 0 : _length;

    public int SizeWith(ReadOnlyMemory<byte> command) =>
        (Count == 0 ? identity.SegmentOverhead : _length) + Varint.SizeOf(command.Length) + command.Length;

    public void Add(long sequence, ReadOnlyMemory<byte> command, bool wantsReceipt)
    {
        var size = SizeWith(command);
        if (Count == 0)
        {
            _firstSequence = sequence;
            _length = identity.SegmentOverhead;
        }

        if (_buffer.Length < size)
            Array.Resize(ref _buffer, Math.Max(size, Math.Max(InitialBytes, _buffer.Length * 2)));
        _length += Varint.Write(_buffer.AsSpan(_length), command.Length);
        command.Span.CopyTo(_buffer.AsSpan(_length));
        _length += command.Length;
        _wantsReceipts |= wantsReceipt;
        Count++;
    }

    public PendingSegment Take(long now)
    {
        var segment = identity.Seal(_buffer.AsMemory(0, _length), _firstSequence, Count, _wantsReceipts, now);

        // The next batch will probably have a similar size.
        _buffer = new byte[Math.Max(InitialBytes, _length)];
        _wantsReceipts = false;
        Count = 0;
        return segment;
    }
}
