using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The state machine together with the client table, which ensures exactly-once execution. The same blocks yield the same results and
/// <see cref="Digest"/>. Not thread-safe.
/// </summary>
public sealed class ReplicatedState
{
    private const byte Version = 2;

    // Enough for a block and some clients; the buffer grows if needed.
    private const int FirstRead = 1024 * 1024;

    private readonly IStateMachine _machine;
    private readonly SignatureCheck? _verify;
    private ProtocolLimits _limits;
    private Epoch _epoch;
    private ClientTable _clients;
    private Digest? _digest;
    private Block? _closing;
    private Height _snapshotHeight = Height.Genesis;
    private long _bytesSinceSnapshot;

    /// <summary>Creates the genesis state with the limits of epoch 0. It takes ownership of a state machine that must be unused.</summary>
    public ReplicatedState(IStateMachine machine, ProtocolLimits limits)
        : this(machine, limits, default, null)
    {
    }

    /// <summary>Creates the genesis state of a chain that may have <see cref="ProtocolLimits.Authorities"/>.</summary>
    /// <param name="machine">An unused state machine. This object takes ownership.</param>
    /// <param name="limits">The limits of epoch 0.</param>
    /// <param name="chain">The chain.</param>
    /// <param name="verify">Verifies signatures of clients and authorities; required only with authorities.</param>
    public ReplicatedState(IStateMachine machine, ProtocolLimits limits, ChainId chain, SignatureCheck? verify)
    {
        _machine = machine;
        LimitsIn = _ => limits;
        _limits = limits;
        _verify = verify;
        if (limits.Authorities is not null)
            ArgumentNullException.ThrowIfNull(verify);
        _clients = new ClientTable(limits) { Access = AccessUnder(limits, chain, verify) };
    }

    /// <summary>Each epoch's version of the state machine's rules.</summary>
    public Func<Epoch, int> VersionIn { get; init; } = _ => 1;

    /// <summary>Each epoch's limits; by default those of epoch 0.</summary>
    public Func<Epoch, ProtocolLimits> LimitsIn { get; init; }

    /// <summary>
    /// Expires grants for queries, since block time stops on an idle chain. If null, block time decides, as for commands.
    /// </summary>
    internal TimeProvider? Clock { get; init; }

    /// <summary>The height of the last block executed.</summary>
    public Height Height => Last?.Height ?? Height.Genesis;

    /// <summary>The last block executed; null before the first.</summary>
    public Block? Last { get; private set; }

    /// <summary>
    /// Whether <see cref="ProtocolLimits.SnapshotBlocks"/> blocks or <see cref="ProtocolLimits.SnapshotBytes"/> of commands have executed
    /// since the last snapshot, or a new epoch has just opened.
    /// </summary>
    /// <remarks>
    /// The latter soon gives new validators a checkpoint that they certified themselves. All replicas take the same snapshots, provided
    /// that they call <see cref="MarkSnapshot"/> each time.
    /// </remarks>
    public bool IsSnapshotDue =>
        Height.Number - _snapshotHeight.Number >= _limits.SnapshotBlocks || _bytesSinceSnapshot >= _limits.SnapshotBytes
        || (Last is { IsOpening: true } && _snapshotHeight < Height);

    /// <summary>Commands executed since process start. Not replicated.</summary>
    public long CommandsExecuted => Counters.CommandsExecuted;

    /// <summary>Duplicates skipped since process start. Not replicated.</summary>
    public long DuplicatesSuppressed => Counters.DuplicatesSuppressed;

    /// <summary>All counters. Not replicated.</summary>
    public ClientTableCounters Counters => _clients.Counters;

    /// <summary>Number of retained sessions.</summary>
    public int Sessions => _clients.Sessions;

    /// <summary>Executes a committed block's commands in order, skipping duplicates. Returns each batch's results, in order.</summary>
    /// <exception cref="InvalidOperationException">The block does not follow the last one executed.</exception>
    public IReadOnlyList<SegmentResults> Execute(Block block) => Execute(block, took: null);

    /// <summary>Also records each batch's duration, which is not replicated.</summary>
    internal IReadOnlyList<SegmentResults> Execute(Block block, List<TimeSpan>? took)
    {
        if (block.Height != Height.Next)
            throw new InvalidOperationException($"Asked to execute the block at {block.Height} after the one at {Height}.");

        Last = block;
        if (block.Epoch != _epoch)
            Enter(block.Epoch);
        // An epoch change is a protocol command.
        if (EpochChange.In(block) is not null)
            _closing = block;
        if (block.IsEmpty || _closing == block)
            return [];
        // Only first-release replicas order commands above it in the same epoch, and they executed it as an ordinary block.
        if (_closing is { } taken)
        {
            _closing = null;
            ExecuteSegments(taken, took: null);
        }

        return ExecuteSegments(block, took);
    }

    private SegmentResults[] ExecuteSegments(Block block, List<TimeSpan>? took)
    {
        _digest = null;
        foreach (var segment in block.Segments)
            _bytesSinceSnapshot += segment.Encoded.Length;
        var results = new SegmentResults[block.Segments.Count];
        var room = (long)ClientTable.MaxLongBytes;
        var context = new CommandContext { Block = block.Id, Height = block.Height, Time = block.Time, Version = VersionIn(block.Epoch) };
        for (var i = 0; i < results.Length; i++)
        {
            var started = took is null ? 0 : TimeProvider.System.GetTimestamp();
            // Share the remaining room equally, so that one client's long reads cannot displace others' results.
            results[i] = _clients.Execute(block.Segments[i], _machine, context, room / (results.Length - i));
            context = context with { Position = context.Position + block.Segments[i].Count };
            room -= _clients.LongBytes;
            took?.Add(TimeProvider.System.GetElapsedTime(started));
        }

        return results;
    }

    /// <summary>Looks up a batch's results without changing state; null unless all its commands have executed.</summary>
    public SegmentResults? FindResults(CommandSegment segment) => _clients.Find(segment);

    /// <summary>A client's highest executed sequence number; 0 for an unknown client.</summary>
    public long HighestExecuted(ClientId client) => _clients.HighestOf(client);

    /// <summary>Answers a query from the current state.</summary>
    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => _machine.Query(query, result);

    /// <summary>Answers a query if the client has the rights. Returns null, or the reason for denial.</summary>
    public string? Query(ClientId client, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        if (_clients.Access?.WhyNotQuery(_clients.GrantOf(client), Now, _machine, query) is { } denial)
            return denial;
        _machine.Query(query, result);
        return null;
    }

    /// <summary>
    /// Why a client may not request state proofs, or null. It needs read access to all keys, because a proof of absence reveals the
    /// neighbours.
    /// </summary>
    public string? WhyNotProve(ClientId client)
    {
        if (_clients.Access is not { } access)
            return null;
        var grant = _clients.GrantOf(client);
        return access.WhyNot(grant, Now)
            ?? (!grant!.Rights.HasFlag(ClientRights.Read) ? $"{grant.Name} may not read"
                : grant.Scope.Length > 0 ? $"a proof may show other keys than those that begin with \"{grant.Scope}\""
                : null);
    }

    /// <summary>
    /// SHA-256 over the digests of state machine and client table. Barring collisions, it is equal exactly when the states are.
    /// </summary>
    /// <remarks>
    /// The height is excluded, so trailing empty blocks make no difference. It costs a pass over the state, and is cached until the next
    /// command.
    /// </remarks>
    public Digest Digest()
    {
        if (_digest is { } known)
            return known;

        Span<byte> buffer = stackalloc byte[32 + (2 * Consensus.Digest.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/state/1"u8);
        writer.Digest(_machine.Digest());
        writer.Digest(SnapshotDigest.Of(_clients.Snapshot));
        var digest = Consensus.Digest.Of(buffer[..writer.Length]);
        _digest = digest;
        return digest;
    }

    /// <summary>Restarts the snapshot interval, after a due snapshot was taken or skipped.</summary>
    public void MarkSnapshot()
    {
        _snapshotHeight = Height;
        _bytesSinceSnapshot = 0;
    }

    /// <summary>
    /// Writes the whole state: version (1 byte, 2), length of the last executed block (4; 0 if none), that block, the client table, and the
    /// state machine's snapshot.
    /// </summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        WriteHead(destination);
        _machine.Snapshot(destination);
    }

    /// <summary>Begins an incremental <see cref="Snapshot"/> of the current state. Blocks may execute meanwhile.</summary>
    public IStateSnapshot BeginSnapshot() => new ReplicatedSnapshot(new WrittenSnapshot(WriteHead), _machine.BeginSnapshot());

    /// <summary>Returns a snapshot's last block; null if it has none of this chain.</summary>
    public static Block? LastBlockOf(ReadOnlySpan<byte> snapshot, ProtocolLimits limits, ChainId chain)
    {
        var reader = new CanonicalReader(snapshot);
        // Copy, because the block outlives the snapshot.
        return reader.Byte() == Version && reader.Take(reader.Int32()).ToArray() is { Length: > 0 } encoded
            ? Block.TryDecode(chain, limits, encoded)
            : null;
    }

    /// <summary>Reads only a snapshot's beginning and returns its last block; null if it has none of this chain.</summary>
    public static Block? LastBlockOf(Stream snapshot, ProtocolLimits limits, ChainId chain)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var reader = new FieldReader(snapshot);
        var begin = reader.Take(1 + 4).ToArray();
        var head = new CanonicalReader(begin);
        head.Byte();
        return head.Int32() is > 0 and var length ? LastBlockOf([.. begin, .. reader.Take(length)], limits, chain) : null;
    }

    /// <summary>Restores a <see cref="Snapshot"/> of this chain, taken when due and under its epoch's limits.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid; the state is unchanged.</exception>
    public void Restore(ReadOnlySpan<byte> snapshot, ChainId chain)
    {
        var reader = new CanonicalReader(snapshot);
        if (TryReadHead(ref reader, chain, LimitsIn, Counters, _verify) is not { } head)
            throw NoSnapshot();
        _machine.Restore(snapshot[reader.Position..]);
        Install(head);
    }

    /// <summary>Restores a snapshot of this chain, taken when due, reading the stream to its end.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable; the state is unchanged.</exception>
    public void Restore(Stream snapshot, ChainId chain)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var (head, following, _) = ReadHead(snapshot, chain, LimitsIn, Counters, _verify);
        using var machine = new PrefixedStream(following, snapshot);
        _machine.Restore(machine);
        Install(head);
    }

    /// <summary>Returns the offset of the state machine's part. It may read somewhat further.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable.</exception>
    internal static long FindMachine(Stream snapshot, ChainId chain, Func<Epoch, ProtocolLimits> limitsIn) =>
        ReadHead(snapshot, chain, limitsIn, new ClientTableCounters()).Length;

    // A clock that is behind must not revive a grant that has ended for commands.
    private DateTimeOffset? Now => Clock?.GetUtcNow() is { } now && !(now < Last?.Time) ? now : Last?.Time;

    private static InvalidDataException NoSnapshot() =>
        new("These bytes are not a snapshot of this version, of this chain and under its limits.");

    private void WriteHead(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 4));
        writer.Byte(Version);
        writer.Int32(Last?.Encoded.Length ?? 0);
        destination.Advance(writer.Length);
        if (Last is { } last)
            destination.Write(last.Encoded.Span);
        _clients.Snapshot(destination);
    }

    /// <summary>Reads the head. Its length is unknown, so excess bytes are returned too.</summary>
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

    private static ClientAccess? AccessUnder(ProtocolLimits limits, ChainId chain, SignatureCheck? verify) =>
        limits.Authorities is { } authorities
            ? new ClientAccess(chain, verify ?? ((_, _, _) => false)) { Authorities = authorities }
            : null;

    private static Head? TryReadHead(
        ref CanonicalReader reader,
        ChainId chain,
        Func<Epoch, ProtocolLimits> limitsIn,
        ClientTableCounters counters,
        SignatureCheck? verify = null)
    {
        var version = reader.Byte();
        var encoded = reader.Take(reader.Int32());
        if (reader.Failed || version != Version)
            return null;
        // Copy, because the block outlives the snapshot.
        var epoch = encoded.IsEmpty ? Epoch.Genesis : Block.EpochOf(encoded);
        var limits = limitsIn(epoch);
        var last = encoded.IsEmpty ? null : Block.TryDecode(chain, limits, encoded.ToArray());
        if (last is null && !encoded.IsEmpty)
            return null;
        // Sequence gaps may date from an epoch with a wider window.
        var widest = epoch == Epoch.Genesis ? limits.ClientWindow : limits.Largest.ClientWindow;
        var access = AccessUnder(limits, chain, verify);
        return ClientTable.TryRead(ref reader, limits, widest, counters, access) is { } clients ? new Head(last, limits, clients) : null;
    }

    private void Enter(Epoch epoch)
    {
        _epoch = epoch;
        _closing = null;
        var limits = LimitsIn(epoch);
        if (limits == _limits)
            return;
        _limits = limits;
        _clients.Enter(limits);
        _digest = null;
    }

    private void Install(Head head)
    {
        (_epoch, _limits) = (head.Last?.Epoch ?? Epoch.Genesis, head.Limits);
        _clients = head.Clients;
        _digest = null;
        Last = head.Last;
        _closing = Last is { } last && EpochChange.In(last) is not null ? last : null;
        MarkSnapshot();
    }

    /// <summary>The part of a snapshot before the state machine's.</summary>
    private sealed record Head(Block? Last, ProtocolLimits Limits, ClientTable Clients);

    private sealed class ReplicatedSnapshot(IStateSnapshot head, IStateSnapshot machine) : IStateSnapshot
    {
        private bool _isHeadWritten;

        public bool WriteNext(IBufferWriter<byte> destination, int bytes)
        {
            if (_isHeadWritten)
                return machine.WriteNext(destination, bytes);
            _isHeadWritten = !head.WriteNext(destination, bytes);
            return true;
        }

        public void Dispose()
        {
            head.Dispose();
            machine.Dispose();
        }
    }
}
