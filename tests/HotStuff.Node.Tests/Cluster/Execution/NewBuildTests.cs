using System.Buffers;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Starts of an executor on one disk, with 20 stored blocks whose commands each take ten seconds.</summary>
public sealed class NewBuildTests : IDisposable
{
    private readonly MemoryStore _store = new(TestValidators.Four.Genesis.ChainId);
    private readonly MemoryDisk _disk = new();
    private readonly ManualTime _time = new();
    private readonly Lines _log = new();
    private readonly TemporaryDirectory _files = new();
    private MemoryChecksums _checksums = new();

    public NewBuildTests()
    {
        _store.Commit(TestValidators.Four.Blocks(20, height => [TestValidators.Batch(7, height, [[(byte)height]])]));
        Assert.Equal((Executed: 20, Price: 107), Start("first", price: 107));
        _log.All.Clear();
    }

    public void Dispose()
    {
        _checksums.Dispose();
        _store.Dispose();
        _files.Dispose();
    }

    [Fact]
    public void A_new_build_is_checked_for_a_minute_with_reports_and_then_continues_from_the_saved_state()
    {
        Assert.Equal((Executed: 6, Price: 107), Start("second", price: 107));

        Assert.Contains("executing stored blocks again: at 3 of 20", _log.All);
        Assert.Contains("blocks 7 to 20 stay unchecked, and keep their saved results", _log.All);
        Assert.Equal((Executed: 0, Price: 107), Start("second", price: 107));
    }

    [Fact]
    public void A_saved_state_is_not_given_up_for_a_replay_that_no_checksum_checks()
    {
        _checksums = new MemoryChecksums { Build = _checksums.Build };

        Assert.Equal((Executed: 0, Price: 107), Start("second", price: 119));
    }

    [Fact]
    public void A_build_that_fails_its_check_leaves_the_saved_state_to_the_previous_one()
    {
        Assert.Throws<StoreException>(() => Start("second", price: 119));

        Assert.Equal((Executed: 0, Price: 107), Start("first", price: 107));
    }

    [Fact]
    public void A_stop_ends_the_check_after_the_running_block_and_the_next_start_repeats_it()
    {
        Assert.Equal(2, Start("second", price: 107, stopsAfter: 2).Executed);

        Assert.Equal((Executed: 6, Price: 107), Start("second", price: 107));
    }

    [Fact]
    public void A_build_is_known_by_the_content_of_its_libraries_and_not_by_their_times()
    {
        var (library, machine) = (_files.File("Rules.dll"), new KeyValueStore());
        File.Copy(typeof(Block).Assembly.Location, library);
        var build = ProgramBuild.Of(machine, _files.Path);

        File.SetLastWriteTimeUtc(library, DateTime.UnixEpoch.AddYears(30));
        Assert.Equal(build, ProgramBuild.Of(machine, _files.Path));

        // A deterministic compiler writes the hash of the content in place of the time of the compilation.
        var bytes = File.ReadAllBytes(library);
        bytes[BitConverter.ToInt32(bytes, 0x3c) + 8] ^= 1;
        File.WriteAllBytes(library, bytes);
        Assert.NotEqual(build, ProgramBuild.Of(machine, _files.Path));
    }

    private (int Executed, int Price) Start(string build, byte price, int stopsAfter = int.MaxValue)
    {
        var (genesis, machine) = (TestValidators.Four.Genesis, new Prices(price, _time));
        var state = new ReplicatedState(machine, TestValidators.Limits);
        using var backend = new StoredState(new StoredState.Setup(state, genesis.ChainId, _store, _disk, IsOnDisk: true));
        using var checksums = new StoredChecksums(_checksums, _store);
        var setup = Setups.Executor(genesis, state, _store) with
        {
            Backend = backend,
            Checksums = new BlockChecksums(checksums),
            Build = build,
            Time = _time,
            IsStopping = () => machine.Executed >= stopsAfter,
        };

        Assert.Equal(stopsAfter == int.MaxValue, new StateRecovery(setup, _log).TryStart(_store.CommittedHeight));

        var stored = new ArrayBufferWriter<byte>();
        state.Query([20], stored);
        backend.SaveForRestart();
        return (machine.Executed, stored.WrittenSpan[0]);
    }

    private sealed class Prices(byte price, ManualTime time) : StoredStateMachine
    {
        public int Executed { get; private set; }

        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
            Executed++;
            time.Advance(TimeSpan.FromSeconds(10));
            State.Put(command, [price]);
        }

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write(State.Find(query));
    }

    private sealed class Lines() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string?> All { get; } = [];

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => All.Add(message.ToString());
    }
}
