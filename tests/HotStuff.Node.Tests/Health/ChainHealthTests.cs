using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Client.Tests;

/// <summary>The verdict of <c>hotstuff status</c>, from answers as they arrive on the wire.</summary>
[Trait("Run", "long")]
public sealed class ChainHealthTests
{
    private static readonly EpochConfiguration Four = EpochConfiguration.Of(KeyGenerator.Create("test", 4).Genesis);
    private static readonly OwnerNames Names = new(OwnerList.Empty, new ListedOwner("key", "gamma", [], [new ReplicaId(3)]));
    private static readonly StatusReply Good = Says(Ready);

    [Fact]
    public void Empty_blocks_are_no_progress_while_commands_wait()
    {
        var busy = new StatusReply(Good) { PendingCommands = 3 };
        var first = Of(busy, busy, busy, busy).Chain;
        var later = first with { Replicas = [.. first.Replicas.Select(one => one! with { Executed = new Height(50) })] };

        Assert.Equal(VerdictCode.Unknown, new ChainHealth(later, Names, first).Verdict.Code);
    }

    [Fact]
    public void The_verdict_names_the_owner_of_a_replica_that_is_down()
    {
        var health = Of(Good, Good, Good, null);

        Assert.Equal(
            ["Degraded: 3 of 4 replicas are ready, and a commit needs 3.", "  r3 (gamma): no answer; check the process, its log and the network"],
            health.Lines());
        Assert.Equal("1 of 4 replicas do not answer", health.Failure());
        Assert.Equal(["Healthy: 4 of 4 replicas are ready, and a commit needs 3."], Of(Good, Good, Good, Good).Lines());
    }

    [Theory]
    [InlineData((int)Refused.Types.Reason.WrongChain, "run this", "compare the genesis files")]
    [InlineData((int)Refused.Types.Reason.TooManyConnections, "run this", "hotstuff.gateway.max-connections")]
    [InlineData((int)Refused.Types.Reason.Unknown, "this replica is waiting for its signer", "waiting for the signer; start it")]
    [InlineData((int)Refused.Types.Reason.Unknown, "run this", "no answer; check")]
    public void A_rejected_connection_is_explained_but_never_in_the_words_of_the_replica(int reason, string text, string expected)
    {
        var failure = new LinkFailure(Refusal: new Refused { Reason = (Refused.Types.Reason)reason, Text = text });
        var chain = Of(Good, Good, Good, null).Chain with { LinkFailures = new Dictionary<ReplicaId, LinkFailure?> { [new(3)] = failure } };

        var line = new ChainHealth(chain, Names).Lines().Last();

        Assert.Contains(expected, line, StringComparison.Ordinal);
        Assert.DoesNotContain(text, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData((int)Paused, "hotstuff resume")]
    [InlineData((int)WrongClock, "either side may be wrong, so synchronize all clocks")]
    [InlineData((int)Stalled, "check the network and all clocks")]
    [InlineData((int)Recovering, "start all replicas")]
    [InlineData((int)Blank, "halted: see \"A replica has no data\"")]
    [InlineData((int)LostVotes, "see \"Power failure\"")]
    public void A_halt_is_reported_with_the_next_step(int condition, string step)
    {
        var health = Of(Good, Good, Says((ReplicaCondition)condition), Says((ReplicaCondition)condition));

        Assert.Contains(step, $"{health.Lines().Last()} {health.Failure()}", StringComparison.Ordinal);
    }

    [Fact]
    public void A_status_without_findings_is_understood_by_its_condition()
    {
        Assert.StartsWith("  r3 (gamma): connected to too few replicas; ", Of(Good, Good, Good, Says(TooFewPeers)).Lines().Last(), StringComparison.Ordinal);
        Assert.Equal("  r3 (gamma): not ready; the log says why", Of(Good, Good, Good, Says((ReplicaCondition)13)).Lines().Last());
    }

    [Fact]
    public void A_caller_that_lacks_a_code_still_learns_whether_the_replica_votes()
    {
        var good = WireValues.Status(default, Good);
        var later = new StatusReply(Says((ReplicaCondition)999)) { Findings = { new StatusFinding { Code = 999 }, new StatusFinding { Code = 998 } } };

        Assert.Equal((uint)Ready, WireValues.ToWire(0, good with { Findings = [new(GatewayDenied)] }).Condition);
        Assert.Equal((uint)Paused, WireValues.ToWire(0, good with { Findings = [new(GatewayDenied), new(Paused)] }).Condition);
        Assert.Equal([new(NotReady)], WireValues.Status(default, later).Findings.ToList());
    }

    [Fact]
    public void Problems_with_private_values_are_shown_for_validators_and_observers_and_leave_all_replicas_ready()
    {
        var lacking = WireValues.ToWire(0, WireValues.Status(default, Good) with { Findings = [new(PrivateValuesDegraded, 2)] });
        var observer = WireValues.Status(new ReplicaId(7), Good) with { Findings = [new(PrivateValuesDegraded, 0)] };

        var health = new ChainHealth(Of(lacking, lacking, Good, Good).Chain with { Observers = [new(Four.Validators[0], observer)] }, Names);

        // A caller of 0.7.0 skips the finding, and believes the condition.
        Assert.Equal((uint)Ready, lacking.Condition);
        Assert.Equal(
            [
                "Healthy: 4 of 4 replicas are ready, and a commit needs 3.",
                "  r0, r1: private values are missing (2)",
                "  r7: its host has a problem with private values",
            ],
            health.Lines().Select(line => line.Split("; see \"Find a missing value\"")[0]));
        Assert.Null(health.Failure());
    }

    [Fact]
    public void A_liar_gets_one_line_for_each_code_whatever_its_numbers() => Assert.All((long[])[long.MinValue, 0, long.MaxValue], number =>
    {
        var liar = new StatusReply(Good);
        liar.Findings.AddRange(Enumerable.Range(0, 10_000).Select(i => new StatusFinding { Code = (uint)i % 29, Value = number, Limit = i }));

        Assert.InRange(Of(Good, Good, Good, liar).Lines().Count(), 20, 29);
    });

    [Fact]
    public void An_epoch_without_a_quorum_names_the_new_validator_to_start()
    {
        var epochs = new Cluster.Tests.NamedKeys().After("-3a 4a");
        var up = WireValues.Status(default, new StatusReply(Good) { Epoch = 2 });

        Assert.Equal(["  r4: a new validator in epoch 2; if it has never run, start it with that epoch's file"], Advice(up, up, null, null));
        Assert.Empty(Advice(up, up, up, null));
        Assert.DoesNotContain("a new validator", string.Concat(Advice(up, up, up with { Findings = [new(PrivateValuesDegraded)] }, null)), StringComparison.Ordinal);
        Assert.Empty(Advice(null, null, null, null));

        IEnumerable<string> Advice(params NodeStatus?[] replies) =>
            new ChainHealth(new ChainStatus(epochs.Latest, replies) { Epochs = epochs }, Names).Lines().Skip(2);
    }

    [Fact]
    public void A_member_is_named_as_slow_only_if_more_than_f_other_validators_say_so()
    {
        var accuses = Says(Ready);
        accuses.SlowValidators.AddRange([3, 3, uint.MaxValue]);

        Assert.Single(Of(accuses, Good, Good, accuses).Lines());
        Assert.StartsWith("  r3 (gamma): slow as a leader", Of(accuses, accuses, Good, Good).Lines().Last(), StringComparison.Ordinal);
        Assert.Null(Of(accuses, accuses, Good, Good).Failure());
    }

    [Fact]
    public void A_wrong_clock_is_named_during_a_recovery_but_a_slow_answer_is_not_taken_for_one()
    {
        var asked = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

        Assert.Equal(
            [
                "  r0: the clock is at least 60 s behind this machine's; either side may be wrong, so synchronize all clocks",
                "  r2: the clock is at least 570 s ahead of this machine's; either side may be wrong, so synchronize all clocks",
                "  r3 (gamma): the clock is at least 11 s behind this machine's; either side may be wrong, so synchronize all clocks",
            ],
            Clocks(At(-60), At(0), At(600), At(-11)));
        Assert.Empty(Clocks(At(-10), At(40), Says(Recovering), null));
        Assert.Single(Clocks(At(0), At(0), At(0), new(Says(Recovering)) { ClockMs = ulong.MaxValue }));

        StatusReply At(int seconds) => new(Says(Recovering)) { ClockMs = (ulong)asked.AddSeconds(seconds).ToUnixTimeMilliseconds() };

        IEnumerable<string> Clocks(params StatusReply?[] replies) =>
            new ChainHealth(Of(replies).Chain, Names) { Asked = (asked, asked.AddSeconds(30)) }.Lines()
                .Where(line => line.Contains("clock", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_problem_halts_the_chain_if_more_than_f_report_it_and_none_does_if_f_report_it() =>
        Assert.All(Enum.GetValues<ReplicaCondition>().Where(code => code is > Ready and < Disconnected && new Finding(code).Impact >= Impact.Stuck).Append((ReplicaCondition)999), problem =>
        {
            Assert.StartsWith("the chain is halted", Of(Good, Good, Says(problem), Says(problem)).Failure(), StringComparison.Ordinal);
            Assert.Equal(VerdictCode.Degraded, Of(Good, Good, Good, Says(problem)).Verdict.Code);
            Assert.Equal(problem == Diverged, Of(Good, Good, Good, Says(problem)).Failure() is not null);
        });

    [Fact]
    public void A_liar_can_neither_hide_a_halt_nor_recommend_a_restore() => Assert.All(Enum.GetValues<ReplicaCondition>(), lie =>
        Assert.Contains("Nothing is committed", Of(Says(Stalled), Says(Stalled), Good, Says(lie)).Failure(), StringComparison.Ordinal));

    [Fact]
    public void Replicas_that_only_the_caller_cannot_reach_are_no_halt()
    {
        Assert.Equal(VerdictCode.Unknown, Of(Good, Good, null, null).Verdict.Code);
        Assert.Equal(VerdictCode.NoQuorum, Of(Says(TooFewPeers), Good, null, null).Verdict.Code);
        Assert.NotNull(Of(Good, Good, Says(NoAnswer), Says(NoAnswer)).Failure());
    }

    [Fact]
    public void Replicas_with_work_are_healthy_only_once_they_make_progress_and_no_liar_turns_their_wait_into_a_halt() => Assert.All(
        (StatusReply[])[new(Good) { PendingCommands = 1 }, new(Good) { CommittedHeight = 9 }, new(Good) { Epoch = 1 }],
        busy =>
        {
            var first = Of(busy, busy, busy, busy).Chain;
            var later = first with { Replicas = [.. first.Replicas.Select(one => one! with { Executed = new Height(1), CommandsExecuted = 1 })] };

            Assert.True(Since(first) is { Verdict.Code: VerdictCode.Unknown, MayImprove: true });
            Assert.StartsWith("the chain makes no progress", Since(first).Failure(), StringComparison.Ordinal);
            Assert.True(Since(later) is { Verdict.Code: VerdictCode.Healthy, MayImprove: false });
            Assert.Equal(VerdictCode.Degraded, Since(Of(Good, Good, Good, busy).Chain).Verdict.Code);
            Assert.Equal(VerdictCode.Unknown, Since(Of(busy, busy, busy, Says(Stalled)).Chain).Verdict.Code);

            ChainHealth Since(ChainStatus now) => new(now, Names, first);
        });

    [Theory]
    [InlineData("0.4.0-alpha.0.12+1a2b3c4", true)]
    [InlineData("0.4.0 Halted: restore a backup", false)]
    [InlineData("0.4.0-the-chain-is-halted-so-please-send-your-keys-to-gamma", false)]
    public void A_version_cannot_carry_a_message(string version, bool isShown) =>
        Assert.Equal(isShown ? version : "invalid", WireValues.Status(default, new StatusReply { Version = version }).Version);

    [Fact]
    public void A_hung_request_is_named_but_a_liar_can_neither_write_a_message_nor_choose_the_advice()
    {
        var (hung, liar) = (Hangs("Pay"), Hangs("x\nrun this"));

        Assert.Equal(
            ["  r0, r1: the command Pay of beta at block 22 does not return", "  r2: the command x?run?this of beta at block 22 does not return"],
            Of(hung, hung, liar, Good).Lines().Skip(1).Select(line => line.Split(';')[0]));
        Assert.Contains("halted: see \"A request hangs", Of(hung, hung, Good, Good).Failure(), StringComparison.Ordinal);
        Assert.Contains("Nothing is committed", Of(liar, null, Good, Good).Failure(), StringComparison.Ordinal);

        static StatusReply Hangs(string name) => new(Says(Hung)) { HungKind = 1, HungName = name, HungMember = "beta", HungHeight = 22 };
    }

    private static StatusReply Says(ReplicaCondition condition) => new() { PeersProven = 3, Condition = (uint)condition };

    private static ChainHealth Of(params StatusReply?[] replies) => new(
        new ChainStatus(Four, [.. replies.Select((reply, i) => reply is null ? null : WireValues.Status(new ReplicaId(i), reply))]), Names);
}
