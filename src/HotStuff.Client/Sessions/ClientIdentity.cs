using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A session's identity, which is a fresh key. Only <see cref="Client"/> is thread-safe.</summary>
internal class ClientIdentity(ClientOptions options, ChainHeights heights) : IDisposable
{
    /// <summary>
    /// Validity of a batch in blocks, so that replicas eventually drop abandoned commands. At a few thousand blocks per second it lasts
    /// five minutes, ten times the default timeout.
    /// </summary>
    internal const long Lifetime = 1_000_000;

    // The birth height is that of the first use, because replicas reject new sessions that were born before an evicted one.
    private readonly Lazy<ClientSigner> _key = new(() => ClientSigner.Create(
        options.Genesis.ChainId,
        new Height(Math.Min(heights.Known.Number, ClientId.MaxBirth)),
        options.Runtime.RandomBytes(32),
        heights.History));

    /// <summary>The session id, which is fixed at its first use.</summary>
    public virtual ClientId Client => Signer.Client;

    public virtual int BatchOverhead => CommandBatch.HeaderSize + BatchProof.Size;

    private ClientSigner Signer => _key.Value;

    private ChainId Chain => options.Genesis.ChainId;

    /// <summary>Opens the session by signing the replica's nonce, unless the replica is in another history.</summary>
    public virtual bool TryOpen(ReplicaId replica, Welcome welcome, FrameSender sender) =>
        Signer.HistoryId == WireValues.History(welcome.HistoryId)
        && sender.TrySend(FrameType.OpenSession, HandshakeMessages.OpenSession(Chain, replica, Signer, welcome.Nonce));

    /// <summary>Completes a batch with its commands at offset <see cref="BatchOverhead"/>.</summary>
    public virtual OutstandingBatch Seal(Memory<byte> encoded, long firstSequence, int count, BatchMarks marks, long now)
    {
        var validUntil = marks.ValidUntil(heights.Known.Number + Lifetime);
        var commands = CommandBatch.Sign(encoded.Span, Chain, Signer, firstSequence, count, validUntil);
        return new OutstandingBatch(firstSequence, count, Message(encoded), now) { Commands = commands, ValidUntil = validUntil };
    }

    /// <summary>Signs a batch again as its expiry nears.</summary>
    /// <remarks>A false <paramref name="stated"/> height is harmless: commands that stay valid too long still execute only once.</remarks>
    public virtual void Refresh(OutstandingBatch batch, Height stated = default)
    {
        var height = Math.Max(heights.Known.Number, Math.Min(stated.Number, long.MaxValue / 4));
        if (batch.ValidUntil.Number - height > Lifetime / 2)
            return;

        // Copy, because the earlier message may still be queued.
        var encoded = batch.Message.Batch.ToByteArray();
        batch.ValidUntil = BatchMarks.In(batch.ValidUntil).ValidUntil(height + Lifetime);
        CommandBatch.Sign(encoded, Chain, Signer, batch.FirstSequence, batch.Count, batch.ValidUntil);
        batch.Message = Message(encoded);
    }

    public void Dispose()
    {
        if (_key.IsValueCreated)
            Signer.Dispose();
    }

    protected static Submit Message(ReadOnlyMemory<byte> encoded) => new() { Batch = UnsafeByteOperations.UnsafeWrap(encoded) };
}

/// <summary>Collects commands with consecutive sequence numbers into one encoded <see cref="CommandBatch"/>.</summary>
internal sealed class BatchBuilder(ClientIdentity identity)
{
    private const int InitialBytes = 4096;

    private byte[] _buffer = [];
    private int _length;
    private long _firstSequence;
    private bool _wantsReceipts;

    public int Count { get; private set; }

    public int Size => Count == 0 ? 0 : _length;

    public int SizeWith(ReadOnlyMemory<byte> command) =>
        (Count == 0 ? identity.BatchOverhead : _length) + Varint.SizeOf(command.Length) + command.Length;

    public void Add(long sequence, ReadOnlyMemory<byte> command, bool wantsReceipt)
    {
        var size = SizeWith(command);
        if (Count == 0)
        {
            _firstSequence = sequence;
            _length = identity.BatchOverhead;
        }

        if (_buffer.Length < size)
            Array.Resize(ref _buffer, Math.Max(size, Math.Max(InitialBytes, _buffer.Length * 2)));
        _length += Varint.Write(_buffer.AsSpan(_length), command.Length);
        command.Span.CopyTo(_buffer.AsSpan(_length));
        _length += command.Length;
        _wantsReceipts |= wantsReceipt;
        Count++;
    }

    /// <summary>Ends the batch. It acknowledges the results before <paramref name="oldest"/>, the first undecided command.</summary>
    public OutstandingBatch Take(long oldest, long now)
    {
        var marks = BatchMarks.Behind(_firstSequence - oldest, _wantsReceipts);
        var batch = identity.Seal(_buffer.AsMemory(0, _length), _firstSequence, Count, marks, now);

        // The next batch will probably have a similar size.
        _buffer = new byte[Math.Max(InitialBytes, _length)];
        _wantsReceipts = false;
        Count = 0;
        return batch;
    }
}
