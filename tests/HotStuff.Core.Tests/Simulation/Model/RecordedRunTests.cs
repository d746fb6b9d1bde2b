using HotStuff.Consensus;
using HotStuff.Simulation.Model;

namespace HotStuff.Simulation.Tests;

/// <summary>Steps that replicas recorded, each in a file of its own, replayed through the proven model.</summary>
public sealed class RecordedRunTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hotstuff-steps-").FullName;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names.Where(ModelEpoch.Has)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Protocols))]
    public void The_model_accepts_all_steps_of_a_run_in_any_order_of_the_files(string protocol)
    {
        var files = Record(protocol);
        var run = RecordedRun.Replay(files);
        Assert.Null(run.Refusal);
        Assert.Equal(files.Sum(file => File.ReadLines(file).Count()), run.Steps);
        Assert.Equal(run, RecordedRun.Replay([.. files.Reverse()]));
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void The_model_accepts_the_steps_of_a_replica_that_was_killed_before_it_recorded_its_last_write(string protocol) =>
        AssertHasSteps(protocol, apart: 1);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void The_model_accepts_the_steps_of_a_replica_killed_at_any_time(string protocol) => AssertHasSteps(protocol, apart: 0.1);

    private void AssertHasSteps(string protocol, double apart)
    {
        var refused = new List<string>();
        for (var crash = 40.0; crash < 50; crash += apart)
        {
            var files = Record(protocol, crash);
            var lines = File.ReadAllLines(files[1]).ToList();
            var start = lines.FindIndex(1, line => line.Contains("\"started\"", StringComparison.Ordinal));
            var wrote = lines.FindLastIndex(start, line => line.Contains("\"wrote\"", StringComparison.Ordinal));
            // Only crashes before the write's effects count. The line for the write's block is removed together with the write.
            if (lines[(wrote + 1)..start].Any(line => !line.Contains("received", StringComparison.Ordinal)))
                continue;
            var first = lines[wrote - 1].Contains("received", StringComparison.Ordinal) ? wrote - 1 : wrote;
            lines.RemoveRange(first, start - first);
            File.WriteAllLines(files[1], lines);
            if (RecordedRun.Replay(files).Refusal is { } refusal)
                refused.Add($"{crash}: {refusal}");
        }

        Assert.True(refused.Count == 0, string.Join("\n", refused));
    }

    [Fact]
    public void The_steps_of_f_replicas_may_be_missing()
    {
        var files = Record(DefaultProtocol);
        Assert.Null(RecordedRun.Replay([.. files.Skip(1)]).Refusal);
        var refused = Assert.Throws<InvalidDataException>(() => RecordedRun.Replay([.. files.Skip(2)]));
        Assert.Equal("no steps of r0, r1; of 4 replicas 1 may be missing", refused.Message);
    }

    [Fact]
    public void A_vote_that_is_in_no_record_is_refused()
    {
        var files = Record(DefaultProtocol);
        var lines = File.ReadAllLines(files[2]).ToList();
        var vote = lines.FindIndex(30, line => line.Contains("\"voted\"", StringComparison.Ordinal));
        lines.RemoveAt(lines.FindLastIndex(vote, line => line.Contains("\"wrote\"", StringComparison.Ordinal)));
        File.WriteAllLines(files[2], lines);
        Assert.Contains("r2: the vote for", RecordedRun.Replay(files).Refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"step":"flew","epoch":0}""")]
    [InlineData("""{"step":"wrote","epoch":0}""")]
    [InlineData("""{"step":"wrote","epoch":0,"record":null}""")]
    [InlineData("""{"step":"committed","epoch":0,"blocks":[]}""")]
    [InlineData("""{"step":"committed","epoch":0}""")]
    [InlineData("""{"step":"committed","epoch":"0","blocks":["ab"]}""")]
    [InlineData("""{"step":"complained","epoch":0,"view":{}}""")]
    [InlineData("""{"step":"answered","epoch":0,"to":99999999999}""")]
    public void An_invalid_line_decodes_to_no_step(string line) => Assert.Null(SafetyStepText.TryDecode(line));

    [Fact]
    public void A_partial_line_is_accepted_only_where_a_kill_can_leave_it()
    {
        var files = Record(DefaultProtocol);
        var steps = RecordedRun.Replay(files).Steps;
        File.AppendAllText(files[0], "{\"step\":\"vo");
        Assert.Equal(steps, RecordedRun.Replay(files).Steps);
        File.AppendAllText(files[0], $"\n{File.ReadLines(files[0]).Last(line => line.Contains("\"voted\"", StringComparison.Ordinal))}\n");
        Assert.Throws<InvalidDataException>(() => RecordedRun.Replay(files));
    }

    /// <summary>Four replicas, of which the first leader dies after some milliseconds and comes back.</summary>
    private string[] Record(string protocol, double crash = 49.9)
    {
        var cluster = new SimulatedCluster(4, DefaultOptions with { Pacemaker = WorldPlan.Pacemaker }, protocol: protocol);
        var lines = cluster.Replicas.Select(_ => new List<string>()).ToArray();
        cluster.Observe += (replica, happened, _) =>
        {
            if (happened is ReplicaEvent.Started)
                Write(replica, [replica.Replica.StartFrom(replica.Disk.Recover().Record)]);
            Write(replica, SafetySteps.In(happened));
        };
        cluster.Doing += (replica, effect) => Write(replica, SafetySteps.In(effect, replica.Id));
        cluster.Start();
        for (var i = 1; i <= 20; i++)
        {
            cluster.Submit(new ReplicaId(3), SignedCommands(client: 1, first: i));
            var before = crash - (10 * (i - 1));
            if (before is >= 0 and < 10)
            {
                cluster.Run(TimeSpan.FromMilliseconds(before));
                cluster.Replicas[1].Crash();
            }

            cluster.Run(TimeSpan.FromMilliseconds(10));
            if (i == 12)
                cluster.Replicas[1].Start();
        }

        Assert.All(cluster.Replicas, replica => Assert.NotEmpty(replica.Committed));
        return [.. lines.Select((steps, index) =>
        {
            var file = Path.Combine(_folder, $"replica-{index}.steps");
            File.WriteAllLines(file, steps);
            return file;
        })];

        void Write(SimulatedReplica replica, IEnumerable<SafetyStep> steps) =>
            lines[replica.Node].AddRange(steps.Select(SafetyStepText.Encode));
    }
}
