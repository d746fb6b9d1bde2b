using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Auctions;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>checkpoints whole|pages load|bids COMMANDS</c>: the CPU time and memory of one replica's state in memory, with its snapshots and
/// without consensus. <c>load</c> adds entries of 100 bytes to the key-value store. <c>bids</c> bids on 512 lots of the auction sample.
/// </summary>
internal sealed class CheckpointCost : IDisposable
{
    // Block time advances as at 4,000 commands/s.
    private const int BlockCommands = 200;
    private static readonly TimeSpan BlockInterval = TimeSpan.FromMilliseconds(50);
    private static readonly ChainId Chain = new(Digest.Of("checkpoints"u8));

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-state-");
    private readonly RocksDbStore _store;
    private readonly ReplicatedState _state;
    private readonly StoredState _stored;
    private readonly IStateMachine _machine;
    private readonly ArrayBufferWriter<byte> _result = new();
    private readonly BusyClientIds _ids = new();
    private DateTimeOffset _time = DateTimeOffset.UtcNow;

    private CheckpointCost(IStateMachine machine, bool isPaged)
    {
        var limits = ChainOptions.Default.Limits with { PagedCheckpoints = isPaged };
        _machine = machine;
        _state = new ReplicatedState(machine, limits);
        _store = RocksDbStore.Open(_directory.FullName, Chain, limits, Durability.Fsync);
        var disk = new RocksDisk(Path.Combine(_directory.FullName, "state"), cacheBytes: 512 << 20) { ServesCommands = false };
        // The blocks here are empty, so they count a sixteenth of what full ones would.
        _stored = new StoredState(new(_state, Chain, _store, disk, IsOnDisk: false) { BatchCommands = 1_000_000 / 16 });
        _stored.Start(Height.Genesis);
    }

    public static int Run(string[] arguments)
    {
        var isLoad = arguments[1] == "load";
        var commands = int.Parse(arguments[2], CultureInfo.InvariantCulture);
        using var cost = new CheckpointCost(isLoad ? new KeyValueStore() : new AuctionHouse(), isPaged: arguments[0] == "pages");
        var started = Environment.CpuUsage.TotalTime;
        cost.Execute(commands, isLoad ? Puts() : cost.Bids());
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{(Environment.CpuUsage.TotalTime - started).TotalMicroseconds / commands:0.0} us of CPU time for a command; "
            + $"memory: {process.WorkingSet64 / 1e6:0} MB, at most {process.PeakWorkingSet64 / 1e6:0} MB"));
        return 0;
    }

    public void Dispose()
    {
        _stored.Dispose();
        _store.Dispose();
        _directory.Delete(recursive: true);
    }

    private static Func<int, byte[]> Puts()
    {
        var value = new byte[100];
        return i => KeyValueCommand.Put(Encoding.ASCII.GetBytes(i.ToString(CultureInfo.InvariantCulture)), value);
    }

    private Func<int, byte[]> Bids()
    {
        var lots = new Guid[512];
        for (var i = 0; i < lots.Length; i++)
        {
            Apply(Encode(new OpenLot("a clock", 0, Seconds: 86_400)), i);
            var json = _result.WrittenSpan[_result.WrittenSpan.IndexOf("{\""u8)..];
            lots[i] = JsonSerializer.Deserialize<Lot>(json, JsonSerializerOptions.Web)!.Id;
        }

        return i => Encode(new PlaceBid(lots[i % lots.Length], i + 1));
    }

    private byte[] Encode(ICommand<Lot> command) => Envelope.Command(
        RequestKind.Command,
        _ids.Next(),
        _time.AddSeconds(30).ToUnixTimeMilliseconds(),
        Envelope.Call(command, TypedJson.Latest));

    // Commands go straight to the state machine, so they need no signatures. Empty blocks advance the height.
    private void Execute(int commands, Func<int, byte[]> commandOf)
    {
        var bytes = 0L;
        for (var first = 0; first < commands; first += BlockCommands)
        {
            for (var i = 0; i < BlockCommands; i++)
            {
                var command = commandOf(first + i);
                Apply(command, i);
                bytes += command.Length + _state.Stored!.CommandWeight;
            }

            var height = _state.Height.Next;
            var block = Block.Create(
                Chain, Epoch.Genesis, new View(height.Number), height, DateTimeOffset.UnixEpoch, default, Block.GenesisCertificate(Chain),
                [], [], _state.Limits.BatchDigests);
            _state.Execute(block);
            if (bytes >= _state.Limits.SnapshotBytes)
            {
                bytes = 0;
                TakeSnapshot(block);
            }

            _stored.AfterBlock(block);
            if (_stored.TakePause() is { Ticks: > 0 } pause)
                Thread.Sleep(pause);
            _time += BlockInterval;
        }
    }

    private void Apply(byte[] command, int position)
    {
        _result.ResetWrittenCount();
        var context = new CommandContext
        {
            Height = _state.Height.Next,
            Position = position,
            Time = _time,
            TypedFormat = ProtocolLimits.LatestTypedFormat,
        };
        _machine.Apply(context, command, _result);
        if (_result.WrittenSpan[0] > 1)
            throw new InvalidOperationException("A command was refused.");
    }

    private void TakeSnapshot(Block block)
    {
        using var snapshot = _stored.BeginSnapshot(CancellationToken.None).Snapshot;
        using var writer = _store.Snapshots.Begin(block, _state.Limits.SnapshotChunkBytes);
        var piece = new ArrayBufferWriter<byte>();
        for (var hasMore = true; hasMore; piece.ResetWrittenCount())
        {
            hasMore = snapshot.WriteNext(piece, _state.Limits.SnapshotChunkBytes);
            writer.Write(new ReadOnlySequence<byte>(piece.WrittenMemory));
        }

        writer.Complete();
    }
}
