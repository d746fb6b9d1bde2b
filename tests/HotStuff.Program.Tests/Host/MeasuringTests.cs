using System.Diagnostics;
using CsCheck;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class MeasuringTests
{
    private static readonly Genesis Chain = KeyGenerator.Create("test", 4).Genesis;

    [Fact]
    public void Percentiles_are_those_of_the_sorted_latencies_within_three_digits() =>
        Gen.Int[1, 1_000_000].Array[1, 500].Sample(microseconds =>
        {
            var recorder = new LatencyRecorder();
            foreach (var value in microseconds)
                recorder.Record(Ticks(value), 1);

            var sorted = microseconds.Order().ToArray();
            var summary = recorder.Summarize();
            Near(At(sorted, 50), summary.P50);
            Near(At(sorted, 95), summary.P95);
            Near(At(sorted, 99), summary.P99);
            Near(sorted[^1], summary.Max);
        });

    [Fact]
    public void Latencies_of_all_lengths_are_read_back_from_their_encoding()
    {
        var recorder = new LatencyRecorder();
        for (var i = 1; i <= 200_000; i++)
            recorder.Record(i * (Stopwatch.Frequency / 10_000), 1 + (i * 7919L % 1009));

        var back = LatencyRecorder.TryDecode(recorder.Encode());

        Assert.Equal((recorder.Count, recorder.Summarize()), (back?.Count, back?.Summarize()));
    }

    [Theory]
    [InlineData(10, 10, 10, 0, 0)]
    [InlineData(10, 10, 9, 1, 0)]
    [InlineData(10, 10, 12, 0, 2)]
    [InlineData(10, 8, 9, 0, 0)] // One of the two unanswered commands was executed: neither lost nor duplicated.
    public void Executions_are_compared_with_what_clients_know(long submitted, long committed, long executed, long lost, long duplicated)
    {
        var statuses = new RunStatuses([Status(0)], [], [], [Status(0, executed: executed)]);
        var alone = BenchReport.Of(Chain, statuses, submitted, committed, hasOthers: false);
        var shared = BenchReport.Of(Chain, statuses, submitted, committed, hasOthers: true);

        Assert.Equal((lost, duplicated), (alone.Lost, alone.Duplicated));
        Assert.Equal((lost, 0), (shared.Lost, shared.Duplicated));
    }

    [Fact]
    public void Only_replicas_that_ran_all_the_time_tell_how_many_commands_were_executed()
    {
        NodeStatus?[] before = [Status(0, uptime: 10, executed: 5), Status(1, uptime: 10, executed: 5), null];
        NodeStatus?[] after = [Status(0, uptime: 20, executed: 105), Status(1, uptime: 3, executed: 900), Status(2, uptime: 4, executed: 900)];

        Assert.Equal(100, new RunStatuses(before, [], [], after).Executed);
        Assert.Null(new RunStatuses(before, [], [], after) { Loaded = TimeSpan.FromDays(1) }.Executed);
    }

    [Fact]
    public void Resource_use_is_measured_over_the_measurement_window_and_per_command()
    {
        var from = Used(uptime: 10, executed: 1000, user: 1, cpu: 1.5, view: 100, bytes: 0, flushes: 0);
        var to = Used(uptime: 12, executed: 3000, user: 2, cpu: 3, view: 300, bytes: 4000, flushes: 50);
        var after = Used(uptime: 20, executed: 9000, user: 9, cpu: 19, view: 900, bytes: 90_000, flushes: 900);

        var node = Assert.Single(ReplicaStatistics.Of(new RunStatuses([Status(0)], [from], [to], [after])));

        Assert.Equal((1, 0.5), (node.CpuUserS, node.CpuSystemS));
        Assert.Equal((100, 25), (node.ViewsPerS, node.FlushesPerS));
        Assert.Equal(new WireBytes(2, 4, 6, 8), node.WireBytesPerCommand);
        Assert.Equal(10, node.AllocatedBytesPerCommand);
        Assert.Equal((40, 4), (node.GcPauseMs, node.GcCount));
    }

    [Fact]
    public void Replicas_that_an_epoch_added_during_the_run_are_reported()
    {
        var statuses = new RunStatuses([Status(0)], [Status(0)], [], [Status(0), Status(4)]);

        Assert.Equal(2, ReplicaStatistics.Of(statuses).Count);
    }

    [Fact]
    public void Views_and_timeouts_are_not_subtracted_from_those_of_a_later_epoch()
    {
        var before = Status(0, uptime: 10) with { View = new View(900), Executed = new Height(800), Timeouts = 7 };
        var after = Status(0, uptime: 20) with { Epoch = new Epoch(1), View = new View(50), Executed = new Height(1000), Timeouts = 2 };
        var statuses = new RunStatuses([before], [before], [after], [after]);

        var report = BenchReport.Of(Chain, statuses, submitted: 0, committed: 0, hasOthers: false);

        Assert.Equal((200, 2), (report.Views, report.Timeouts));
        Assert.Equal(20, ReplicaStatistics.Of(statuses)[0].ViewsPerS);
    }

    [Fact]
    public void A_replica_that_did_not_respond_at_the_window_bounds_is_measured_over_the_whole_run()
    {
        var (before, after) = (Used(10, 0, 0, 0, 0, 0, 0), Used(20, 1000, 1, 1, 500, 0, 0));

        Assert.Equal(50, ReplicaStatistics.Of(new RunStatuses([before], [null], [null], [after]))[0].ViewsPerS);
        // If a replica was restarted meanwhile, its earlier usage is unknown.
        Assert.Null(ReplicaStatistics.Of(new RunStatuses([after], [null], [null], [before]))[0].ViewsPerS);
    }

    [Fact]
    public void A_replica_that_responded_late_at_a_window_bound_is_measured_over_the_whole_run()
    {
        var (before, late) = (Used(10, 0, 0, 0, 0, 0, 0), Used(13, 300, 1, 1, 400, 0, 0));
        var (to, after) = (Used(14, 400, 1, 1, 450, 0, 0), Used(15, 500, 1, 1, 500, 0, 0));

        var node = ReplicaStatistics.Of(new RunStatuses([before], [late], [to], [after]) { Measured = TimeSpan.FromSeconds(2) })[0];

        Assert.Equal(100, node.ViewsPerS);
    }

    [Fact]
    public void A_replica_that_stalled_in_the_measured_time_has_the_bytes_per_command_of_the_whole_run()
    {
        var (before, after) = (Used(10, 0, 0, 0, 0, 0, 0), Used(15, 500, 1, 1, 500, 1000, 0));
        var (from, to) = (Used(11, 20, 1, 1, 4, 90, 0), Used(13, 20, 1, 1, 4, 95, 0));

        var node = ReplicaStatistics.Of(new RunStatuses([before], [from], [to], [after]) { Measured = TimeSpan.FromSeconds(2) })[0];

        Assert.Equal((2, 0), (node.WireBytesPerCommand!.PeersSent, node.ViewsPerS));
    }

    [Fact]
    public void A_process_that_was_killed_is_not_subtracted_from_the_one_that_took_its_place()
    {
        var (before, after) = (Used(10, 0, 9, 9, 0, 0, 0), Used(20, 1000, 1, 1, 500, 0, 0));

        var node = ReplicaStatistics.Of(new RunStatuses(new DemoInterruptions(null, null, new ReplicaId(0)).Surviving([before]), [], [], [after]))[0];

        Assert.Equal((1, null), (node.CpuS, node.CpuUserS));
        Assert.Same(before, new DemoInterruptions(null, null, null).Surviving([before])[0]);
    }

    [Fact]
    public void A_replica_that_restarted_in_the_measurement_window_has_no_metrics_for_it()
    {
        // The second process has a longer uptime at the end than the first had at the start.
        var (from, to) = (Used(10, 9000, 9, 9, 100, 9000, 900), Used(40, 1000, 1, 1, 500, 1000, 100));

        var node = ReplicaStatistics.Of(new RunStatuses([from], [from], [to], [to]) { Measured = TimeSpan.FromSeconds(60) })[0];

        Assert.Equal((1, null, null), (node.CpuS, node.ViewsPerS, node.FlushesPerS));
    }

    [Fact]
    public void Resource_use_of_a_shared_process_is_not_attributed_to_a_replica()
    {
        var (before, after) = (Used(10, 0, 0, 0, 0, 0, 0), Used(20, 1000, 1, 1, 500, 1000, 0));

        var node = ReplicaStatistics.Of(new RunStatuses([before], [before], [after], [after]), sharesProcess: true)[0];

        Assert.Equal((null, null), (node.CpuUserS, node.AllocatedBytesPerCommand));
        Assert.Equal(1, node.WireBytesPerCommand!.PeersSent);
    }

    [Fact]
    public void Replicas_agree_when_all_that_answer_have_the_same_digest()
    {
        var same = Digest.Of([1]);
        var observer = new ClusterObserver(Chain);

        Assert.True(observer.IsConsistent([Status(0, digest: same), null, Status(2, digest: same)]));
        Assert.False(observer.IsConsistent([Status(0, digest: same), Status(1, digest: Digest.Of([2]))]));
        Assert.False(observer.IsConsistent([Status(0, digest: same), Status(1, digest: null)]));
        Assert.False(observer.IsConsistent([null, null]));
        // A Byzantine replica's status is ignored.
        var wary = new ClusterObserver(Chain, new ReplicaId(1));
        Assert.True(wary.IsConsistent([Status(0, digest: same), Status(1, digest: Digest.Of([2]))]));
    }

    [Fact]
    public void While_others_use_the_chain_only_replicas_at_the_same_height_are_compared()
    {
        var observer = new ClusterObserver(Chain) { HasOthers = true };
        var (earlier, later) = (Status(0, digest: Digest.Of([1])), Status(1, digest: Digest.Of([2])) with { Executed = new Height(2) });

        Assert.True(observer.IsConsistent([earlier, later, null]));
        Assert.False(observer.IsConsistent([earlier, later, Status(2, digest: later.StateDigest)]));
        Assert.False(observer.IsConsistent([earlier, Status(1, digest: null) with { Executed = new Height(2) }]));
        Assert.False(observer.IsConsistent([null]));
    }

    private static NodeStatus Status(int id, double uptime = 1, long executed = 0, Digest? digest = null) => new()
    {
        Replica = new ReplicaId(id),
        View = new View(1),
        Leader = new ReplicaId(0),
        Committed = new Height(1),
        Executed = new Height(1),
        Uptime = TimeSpan.FromSeconds(uptime),
        CommandsExecuted = executed,
        StateDigest = digest,
    };

    private static NodeStatus Used(double uptime, long executed, double user, double cpu, long view, long bytes, long flushes) => Status(0, uptime, executed) with
    {
        View = new View(view),
        CpuSeconds = cpu,
        Resources = new NodeResources
        {
            CpuUserSeconds = user,
            GcPause = TimeSpan.FromMilliseconds(bytes / 100.0),
            GcCount = bytes / 1000,
            AllocatedBytes = 5 * bytes,
            PeerBytesSent = bytes,
            PeerBytesReceived = 2 * bytes,
            ClientBytesSent = 3 * bytes,
            ClientBytesReceived = 4 * bytes,
            Flushes = flushes,
        },
    };

    private static long Ticks(long microseconds) => (long)(microseconds * (Stopwatch.Frequency / 1_000_000.0));

    // HdrHistogram takes the nearest rank.
    private static int At(int[] sorted, int percentile) => sorted[Math.Max(0, (int)((sorted.Length * percentile / 100.0) + 0.5) - 1)];

    private static void Near(long microseconds, double milliseconds) =>
        Assert.InRange(milliseconds * 1000, (microseconds * 0.998) - 2, (microseconds * 1.002) + 2);
}
