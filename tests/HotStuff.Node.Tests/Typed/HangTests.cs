using System.Buffers;
using Akka.Event;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace HotStuff.Typed.Tests;

/// <summary>Requests are marked while they run, and replays leave reads out.</summary>
public sealed class HangTests
{
    private static readonly byte[] Read = ClubChain.QueryOf(new Ask());

    private readonly Probe _probe = new();

    [Fact]
    public void A_timer_or_the_start_of_a_version_is_named_instead_of_the_request_that_triggers_it()
    {
        var chain = new ClubChain(new Probed(_probe));

        chain.Send(new Do());
        chain.Run(Read);

        Assert.Equal(
            ["the start of version 1 at block 1", "the command Do at block 1 ({})", """the timer Ring at block 2 ({"times":7})""", "the query Ask at block 2 ({})"],
            _probe.Seen);
        Assert.Null(chain.State.Guard.Running.Read());
    }

    [Theory]
    [InlineData(3, CommandStatus.Executed)]
    [InlineData(4, CommandStatus.ResultForgotten)]
    [InlineData(Latest.Format, CommandStatus.ResultForgotten)]
    public void A_replay_reaches_the_same_state_and_runs_a_read_only_if_its_result_is_replicated(int format, CommandStatus status)
    {
        var (live, replay) = (Outcome(new Probe(), skips: false), Outcome(_probe, skips: true));

        Assert.Equal(live with { Status = status }, replay);
        Assert.Equal(format == 3, _probe.Seen.Any(seen => seen.Contains("Ask", StringComparison.Ordinal)));

        (Digest State, BlockChecksum Checksum, CommandStatus Status) Outcome(Probe probe, bool skips)
        {
            var chain = new ClubChain(new Probed(probe), format) { State = { Guard = { SkipsReadsOf = _ => skips } } };
            chain.Send(new Do());
            var results = chain.Execute(CommandBatch.Create(new ClientId(2), 1, [Read]));
            var checksum = BlockChecksums.Of(chain.State.Last!, results, chain.State.Stored!.TakeWritesChecksum());
            return (chain.State.Digest(), checksum, results[0].Find(1).Status);
        }
    }

    [Theory]
    [InlineData(1, 10, 0, true)]
    [InlineData(0, 10, 9, false)]
    [InlineData(0, 10, 11, true)]
    [InlineData(0, 1000, 59, false)]
    [InlineData(0, 1000, 61, true)]
    public void A_block_is_past_if_it_precedes_the_start_or_is_a_minute_old(int stored, int uptime, int age, bool isPast)
    {
        var chain = new ClubChain(new Probed(_probe));
        chain.Run(Read);
        var time = new ManualTime(chain.State.Last!.Time!.Value.AddSeconds(age - uptime));
        var past = new PastBlocks(new Height(stored), time);

        time.Advance(TimeSpan.FromSeconds(uptime));

        Assert.Equal(isPast, past.Contains(chain.State.Last));
    }

    [Fact]
    public void A_byte_level_command_is_named_by_its_first_bytes_which_are_safe_to_print()
    {
        var machine = new Bytes();
        var chain = new ClubChain(machine);
        machine.Running = chain.State.Guard.Running;

        chain.Execute(CommandBatch.Create(new ClientId(1), 1, [(byte[])[.. "a\n"u8, .. new byte[5000]]]));

        Assert.Matches(@"^the command at block 1 \(a\\x0a[\\x0]{395}\.\.\.\)$", machine.Seen);
    }

    [Fact]
    public void Marking_allocates_nothing()
    {
        var guard = new RequestGuard(MachineViews.Of(new Probed(_probe))) { Bans = new ReadBans([], new ManualTime(), _ => { }) };
        var grant = Machines.Grant("app");
        Mark();

        var before = GC.GetAllocatedBytesForCurrentThread();
        Mark();

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        void Mark()
        {
            using var mark = guard.Begin(CallKind.Query, default, grant, Read);
            guard.ReadReturned();
        }
    }

    [Theory]
    [InlineData(true, 42, true)]
    [InlineData(true, 40, false)]
    [InlineData(false, 1000, false)]
    public void Only_a_single_read_that_exceeds_the_timeout_ends_the_process(bool isRead, int polls, bool exits)
    {
        var (running, hasExited) = (RunningRequest.InMemory(), false);
        var watch = new HangWatch(running, () => OwnerNames.None, new(TimeSpan.FromSeconds(20), () => hasExited = true), NoLogger.Instance);

        for (var request = 0; request < 2; request++)
        {
            using var mark = running.Begin(isRead ? CallKind.Query : CallKind.Command, default, null, default, 0);
            for (var i = 0; i < polls; i++)
                watch.Poll();
        }

        Assert.Equal(exits, hasExited);
    }

    [Theory]
    [InlineData(0, "the timer Ring at block 1")]
    [InlineData(1, "")]
    public void Many_short_timers_are_named_while_they_hold_up_one_block(int blocksPerTimer, string named)
    {
        var running = RunningRequest.InMemory();
        var watch = new HangWatch(running, () => OwnerNames.None, timeout: null, NoLogger.Instance);

        for (var timer = 0; timer < 12; timer++)
        {
            using var mark = running.BeginOwn(CallKind.Timer, new Height(1 + (timer * blocksPerTimer)), new("Ring"u8, []));
            watch.Poll();
        }

        watch.Poll();
        Assert.Equal(named, $"{watch.Hung}");
        watch.Poll();
        Assert.Null(watch.Hung);
    }

    [Fact]
    public void A_callers_text_in_an_exception_or_its_cause_stays_on_its_line_in_the_log()
    {
        var (log, harmless) = (new ExceptionLog(), new FormatException("12"));

        new TypedFailures(log).Add("Ask", new ArgumentException("amount", new FormatException("12\e[31m\nforged\u202Eline")));

        Assert.Contains("FormatException: 12 [31m forged line", log.Last, StringComparison.Ordinal);
        Assert.Same(harmless, LoggedException.Of(harmless));
    }

    [Fact]
    public void The_log_has_only_the_innermost_calls_of_a_deep_recursion()
    {
        var log = new ExceptionLog();

        new TypedFailures(log).Add("Ask", Record.Exception(() => Descend(2000)));

        Assert.Matches("(?s)FormatException at a depth of .*: bottom.*Descend", log.Last);
        Assert.InRange(log.Last.Count(letter => letter == '\n'), 100, 300);

        static int Descend(int depth) => depth == 0 ? throw new FormatException("bottom") : 1 + Descend(depth - 1);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_reports_its_status_while_a_change_filter_hangs_and_is_ready_when_that_returns()
    {
        ReplicaService service = null!;
        await using var cluster = await TestCluster.CreateAsync<Probed>(new()
        {
            Replicas = 1,
            Chain = Crypto.ChainOptions.Default,
            Authorities = ["alpha"],
            Configure = (_, host) => host.Logging.ClearProviders().Services.AddSingleton(services =>
            {
                service = services.GetRequiredService<ReplicaService>();
                return _probe;
            }),
        });
        var (client, node) = (new TypedClient(cluster.As("alpha")), service.Replica!.Node);
        await client.SendAsync(new Do());

        var change = client.ChangesAsync().FirstAsync().Soon();
        try
        {
            await Eventually.Holds(async () => (await node.ReportAsync(withDigest: false, default)).Status.Hung is not null);
            var report = await node.ReportAsync(withDigest: true, default);
            Assert.Matches(@"^the query ReadChanges of alpha at block \d+ has been running for \d+ s$", NodeHealth.Of(node, report).Reason);
            Assert.Equal(VerdictCode.Stalled, NodeHealth.Of(node, report).Verdict.Code);
            Assert.True(report.Status.Executed > Height.Genesis);
        }
        finally
        {
            _probe.FilterMayReturn.SetResult(true);
        }

        await change;
        await Eventually.Holds(async () => await service.CheckAsync() is []);
    }

    public sealed record Ring(int Times) : ICommand<string>;

    public sealed class Probe
    {
        // A replica would not start with a list that it can see.
        private readonly Lazy<List<string>> _seen = new();

        public IList<string> Seen => _seen.Value;

        public TaskCompletionSource<bool> FilterMayReturn { get; } = new();
    }

    public sealed class Probed(Probe probe) : TypedStateMachine
    {
        private readonly Table<int, string> _rings = new("rings");

        public string Apply(Do command)
        {
            Schedule(Now, new Ring(7));
            return Look();
        }

        public string Apply(Ring ring) => _rings[ring.Times] = Look();

        public string Query(Ask query) => Look();

        protected override void Begin(int version) => Look();

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => new(_ => probe.FilterMayReturn.Task.Result, _ => true);

        private string Look()
        {
            probe.Seen.Add($"{MachineViews.Of(this).Running.Read()}");
            return "";
        }
    }

    private sealed class ExceptionLog : ILogger
    {
        public string Last { get; private set; } = "";

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Last = $"{exception}";
    }

    private sealed class Bytes : IStateMachine
    {
        public RunningRequest? Running { get; set; }

        public string? Seen { get; private set; }

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => Seen = $"{Running!.Read()}";

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => throw new NotSupportedException();

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();
    }
}
