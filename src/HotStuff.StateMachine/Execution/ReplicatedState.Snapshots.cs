using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <content>Snapshots. A snapshot's head is everything before the state machine's data: version, last block and client table.</content>
internal sealed partial class ReplicatedState
{
    private const byte Version = 2;

    // Incremental snapshots: an index of pages takes the place of the state machine's snapshot.
    private const byte PagedVersion = 3;

    private const byte ProgressVersion = 1;

    // Enough for a block and some clients; the buffer grows if needed.
    private const int FirstRead = 1024 * 1024;

    /// <summary>
    /// Writes the whole state: version (1 byte, 2), length of the last executed block (4; 0 if none), that block, the client table, and the
    /// state machine's snapshot.
    /// </summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        WriteLast(destination, Version);
        _clients.Snapshot(destination);
        _machine.Snapshot(destination);
    }

    /// <summary>Starts a <see cref="Snapshot"/> of the current state that is written in pieces. Blocks may execute meanwhile.</summary>
    public IStateSnapshot BeginSnapshot() => BeginSnapshot(_machine.BeginSnapshot(), isPaged: false);

    /// <summary>Starts a snapshot that consists of the current head followed by the given data.</summary>
    internal IStateSnapshot BeginSnapshot(IStateSnapshot rest, bool isPaged) =>
        new JoinedSnapshot(new WrittenSnapshot(head => WriteLast(head, isPaged ? PagedVersion : Version)), _clients.BeginSnapshot(), rest);

    /// <summary>Returns a snapshot's last block; null if it has none of this chain.</summary>
    public static Block? LastBlockOf(ReadOnlySpan<byte> snapshot, ProtocolLimits limits, ChainId chain)
    {
        var reader = new CanonicalReader(snapshot);
        // Copy, because the block outlives the snapshot.
        return reader.Byte() is Version or PagedVersion && reader.Take(reader.Int32()).ToArray() is { Length: > 0 } encoded
            ? Block.TryDecode(chain, limits, encoded)
            : null;
    }

    /// <summary>Reads only a snapshot's beginning and returns its last block; null if it has none of this chain.</summary>
    public static Block? LastBlockOf(Stream snapshot, ProtocolLimits limits, ChainId chain)
    {
        var reader = new FieldReader(snapshot);
        var begin = reader.Take(1 + 4).ToArray();
        var head = new CanonicalReader(begin);
        head.Byte();
        return head.Int32() is > 0 and var length ? LastBlockOf([.. begin, .. reader.Take(length)], limits, chain) : null;
    }

    /// <summary>
    /// Restores a <see cref="Snapshot"/> of this chain. The snapshot must have been taken when due, and under its epoch's limits.
    /// </summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid; the state is unchanged.</exception>
    public void Restore(ReadOnlySpan<byte> snapshot, ChainId chain)
    {
        var reader = new CanonicalReader(snapshot);
        if (TryReadHead(ref reader, chain, LimitsIn, Counters, _verify) is not { IsPaged: false } head)
            throw NoSnapshot();
        _machine.Restore(snapshot[reader.Position..]);
        Install(head);
    }

    /// <summary>Restores a snapshot of this chain, reading the stream to its end. The snapshot must have been taken when due.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable; the state is unchanged.</exception>
    public void Restore(Stream snapshot, ChainId chain) => Restore(snapshot, chain, restorePages: null);

    /// <summary>
    /// For an incremental snapshot, passes the page index to <paramref name="restorePages"/>, which replaces the entries or throws.
    /// </summary>
    internal void Restore(Stream snapshot, ChainId chain, Action<Stream>? restorePages)
    {
        var (head, following, _) = ReadHead(snapshot, chain, LimitsIn, Counters, _verify);
        using var rest = new PrefixedStream(following, snapshot);
        if (!head.IsPaged)
            _machine.Restore(rest);
        else if (restorePages is not null)
            restorePages(rest);
        else
            throw new InvalidDataException("The snapshot has only the digests of pages: it needs a state machine with an IStateStore.");
        Install(head);
    }

    /// <summary>
    /// Whether <see cref="BeginProgress"/> would capture everything needed to resume. It omits an epoch change that is pending from an
    /// earlier block.
    /// </summary>
    internal bool CanResume => _closing is null || _closing == Last;

    /// <summary>
    /// Captures the whole state except the entries, after any block: version (1 byte, 1), height of the last snapshot (8), bytes of
    /// commands since then (8), and a snapshot head. Any thread may write the result.
    /// </summary>
    internal IStateSnapshot BeginProgress() => new JoinedSnapshot(new WrittenSnapshot(WritePosition), _clients.BeginSnapshot());

    /// <summary>Resumes from the output of <see cref="BeginProgress"/>, if <paramref name="accept"/> accepts its last block.</summary>
    internal bool TryResume(ReadOnlySpan<byte> progress, ChainId chain, Func<Block, bool> accept)
    {
        var reader = new CanonicalReader(progress);
        var (version, height, bytes) = (reader.Byte(), reader.Int64(), reader.Int64());
        if (version != ProgressVersion || TryReadHead(ref reader, chain, LimitsIn, Counters, _verify) is not { Last: { } last } head
            || !accept(last))
        {
            return false;
        }

        Install(head);
        (_snapshotHeight, _bytesSinceSnapshot) = (new Height(height), bytes);
        return true;
    }

    /// <summary>Whether a snapshot is incremental, judging by its first byte.</summary>
    internal static bool IsPaged(Stream snapshot) => snapshot.ReadByte() == PagedVersion;

    /// <summary>Returns the offset of the state machine's data in a snapshot. May read somewhat beyond that offset.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable.</exception>
    internal static long FindMachine(Stream snapshot, ChainId chain, Func<Epoch, ProtocolLimits> limitsIn) =>
        ReadHead(snapshot, chain, limitsIn, new ClientTableCounters()).Length;

    private static InvalidDataException NoSnapshot() =>
        new("These bytes are not a snapshot of this version, of this chain and under its limits.");

    private void WritePosition(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 8 + 8));
        writer.Byte(ProgressVersion);
        writer.Int64(_snapshotHeight.Number);
        writer.Int64(_bytesSinceSnapshot);
        destination.Advance(writer.Length);
        WriteLast(destination, Version);
    }

    private void WriteLast(IBufferWriter<byte> destination, byte version)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 4));
        writer.Byte(version);
        writer.Int32(Last?.Size ?? 0);
        destination.Advance(writer.Length);
        if (Last is { } last)
            destination.Write(last.Encoded.Span);
    }

    /// <summary>Reads the head. Its length is not known in advance, so the bytes read beyond it are returned too.</summary>
    private static (Head Head, ReadOnlyMemory<byte> Following, int Length) ReadHead(
        Stream snapshot, ChainId chain, Func<Epoch, ProtocolLimits> limitsIn, ClientTableCounters counters, SignatureCheck? verify = null)
    {
        var bytes = new byte[FirstRead];
        var length = 0;
        while (true)
        {
            var read = snapshot.ReadAtLeast(bytes.AsSpan(length), bytes.Length - length, throwOnEndOfStream: false);
            length += read;
            var reader = new CanonicalReader(bytes.AsSpan(0, length));
            if (TryReadHead(ref reader, chain, limitsIn, counters, verify) is { } head)
                return (head, bytes.AsMemory(reader.Position, length - reader.Position), reader.Position);
            if (length < bytes.Length || bytes.Length == Array.MaxLength)
                throw NoSnapshot();
            Array.Resize(ref bytes, (int)Math.Min(2L * bytes.Length, Array.MaxLength));
        }
    }

    private static Head? TryReadHead(
        ref CanonicalReader reader,
        ChainId chain,
        Func<Epoch, ProtocolLimits> limitsIn,
        ClientTableCounters counters,
        SignatureCheck? verify = null)
    {
        var version = reader.Byte();
        var encoded = reader.Take(reader.Int32());
        if (reader.Failed || version is not (Version or PagedVersion))
            return null;
        // Copy, because the block outlives the snapshot.
        var epoch = encoded.IsEmpty ? Epoch.Genesis : Block.EpochOf(encoded);
        var limits = limitsIn(epoch);
        var last = encoded.IsEmpty ? null : Block.TryDecode(chain, limits, encoded.ToArray());
        if (last is null && !encoded.IsEmpty)
            return null;
        // After the first epoch, allow the widest client window: gaps in sequence numbers may date from an epoch with a wider one.
        var widest = epoch == Epoch.Genesis ? limits.ClientWindow : limits.Largest.ClientWindow;
        var access = AccessUnder(limits, chain, verify);
        return ClientTable.TryRead(ref reader, limits, widest, counters, access) is { } clients
            ? new Head(last, limits, clients, version == PagedVersion)
            : null;
    }

    private void Install(Head head)
    {
        (_epoch, _limits) = (head.Last?.Epoch ?? Epoch.Genesis, head.Limits);
        head.Clients.Chain = _clients.Chain;
        _clients = head.Clients;
        _clients.Inspector = Inspector;
        _digest = null;
        Last = head.Last;
        _closing = Last is { } last && EpochChange.In(last) is not null ? last : null;
        MarkSnapshot();
        Stored?.OnRestored(Height);
    }

    private sealed record Head(Block? Last, ProtocolLimits Limits, ClientTable Clients, bool IsPaged);
}
