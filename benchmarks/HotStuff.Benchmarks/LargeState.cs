using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Benchmarks;

/// <summary>
/// The state of one replica, without consensus: <c>state memory|disk ENTRIES BYTES</c> fills a key-value store with random keys of 16
/// bytes, and then writes and reads random ones. On disk it also takes checkpoints of pages.
/// </summary>
internal sealed class LargeState : IDisposable
{
    private const int BlockCommands = 1_000;
    private const int Measured = 1_000_000;

    private static readonly ChainId Chain = new(Digest.Of("large"u8));
    private static readonly ProtocolLimits Limits = ChainOptions.Default.Limits;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-state-");
    private readonly MemoryStore _store = new(Chain);
    private readonly ReplicatedState _state = new(new KeyValueStore(), Limits);
    private readonly StoredState? _stored;
    private readonly ClientSigner _client = ClientSigner.Create(Chain, Height.Genesis);
    private readonly byte[] _value;
    private long _sequence = 1;

    private LargeState(bool isOnDisk, int bytes)
    {
        _value = new byte[bytes];
        Random.Shared.NextBytes(_value);
        var disk = new RocksDisk(_directory.FullName, cacheBytes: 512 << 20);
        _stored = isOnDisk ? new StoredState(new(_state, Chain, _store, disk, IsOnDisk: true)) : null;
        _stored?.Start(Height.Genesis);
    }

    public static int Run(string[] arguments)
    {
        var entries = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        using var state = new LargeState(arguments[0] == "disk", int.Parse(arguments[2], CultureInfo.InvariantCulture));
        state.Execute("new keys", entries, i => KeyValueCommand.Put(KeyOf(i), state._value));
        state.Execute("puts", Measured, _ => KeyValueCommand.Put(KeyOf(Random.Shared.Next(entries)), state._value));
        state.Execute("gets", Measured, _ => KeyValueCommand.Get(KeyOf(Random.Shared.Next(entries))));
        var started = Stopwatch.GetTimestamp();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        Print($"compacting collection: {Stopwatch.GetElapsedTime(started).TotalMilliseconds:0} ms; {Environment.WorkingSet / 1e9:0.00} GB");
        for (var round = 0; round < 4 && state._stored is not null; round++)
        {
            state.Checkpoint(round == 0 ? "all keys" : "10,000 changed keys");
            state._value[0]++;
            state.Execute(null, 10_000, _ => KeyValueCommand.Put(KeyOf(Random.Shared.Next(entries)), state._value));
        }

        return 0;
    }

    public void Dispose()
    {
        _client.Dispose();
        _stored?.Dispose();
        _store.Dispose();
        _directory.Delete(recursive: true);
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    // Odd factors permute the numbers.
    private static byte[] KeyOf(int entry)
    {
        var key = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(key, (ulong)entry * 0x9e3779b97f4a7c15);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(8), (ulong)entry * 0xbf58476d1ce4e5b9);
        return key;
    }

    /// <summary>Measures only execution, not the making of blocks.</summary>
    private void Execute(string? name, int count, Func<int, byte[]> command)
    {
        var (all, longest) = (TimeSpan.Zero, TimeSpan.Zero);
        for (var first = 0; first < count; first += BlockCommands)
        {
            var commands = Enumerable.Range(first, Math.Min(BlockCommands, count - first)).Select(i => (ReadOnlyMemory<byte>)command(i));
            var batch = CommandBatch.Create(Chain, _client, _sequence, _state.Height.Next, [.. commands]);
            var (height, justify) = (_state.Height.Next, Block.GenesisCertificate(Chain));
            var block = Block.Create(
                Chain, Epoch.Genesis, new View(height.Number), height, DateTimeOffset.UnixEpoch, default, justify, [batch], [],
                Limits.BatchDigests);
            _sequence += batch.Count;
            var started = Stopwatch.GetTimestamp();
            _state.Execute(block);
            _stored?.AfterBlock(block);
            if (_stored?.TakePause() is { Ticks: > 0 } pause)
                Thread.Sleep(pause);
            var took = Stopwatch.GetElapsedTime(started);
            (all, longest) = (all + took, took > longest ? took : longest);
        }

        if (name is not null)
            Print($"{name}: {count / all.TotalSeconds:N0} a second, the longest block {longest.TotalMilliseconds:0} ms");
    }

    private void Checkpoint(string name)
    {
        var started = Stopwatch.GetTimestamp();
        using var snapshot = _stored!.BeginSnapshot(CancellationToken.None).Snapshot;
        var pause = Stopwatch.GetElapsedTime(started);
        using var writer = _store.Snapshots.Begin(_state.Last!, Limits.SnapshotChunkBytes);
        var piece = new ArrayBufferWriter<byte>();
        for (var hasMore = true; hasMore; piece.ResetWrittenCount())
        {
            hasMore = snapshot.WriteNext(piece, Limits.SnapshotChunkBytes);
            writer.Write(new ReadOnlySequence<byte>(piece.WrittenMemory));
        }

        var (size, seconds) = (writer.Complete().Manifest.Size / 1e6, Stopwatch.GetElapsedTime(started).TotalSeconds);
        Print($"checkpoint of {name}: {seconds:0.00} s, of which commands wait {pause.TotalMilliseconds:0} ms; an index of {size:0} MB");
    }
}
