using System.Text;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Cluster.Tests.DraftingChain;

namespace HotStuff.Cluster.Tests;

/// <summary>The operators' commands, while one replica lies to them.</summary>
[Trait("Run", "long")]
public sealed class EpochSubmissionTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly NodeStatus Upgraded = Report() with { RulesVersion = 2 };
    private static readonly NextEpoch Plain = Approved(NextEpoch.Draft(Current), 0, 1, 2);
    private static readonly NextEpoch Admission = Approved(Replacement(), 0, 1, 2);

    private readonly ScriptedReplicas _replicas = new();

    [Fact]
    public async Task A_version_that_cannot_run_the_current_epoch_is_not_believed()
    {
        _replicas.Status = new ChainStatus(Current, [Report(), Report(), Report(), Report() with { LatestTypedFormat = Latest.Format - 1 }]);

        var outcome = await SubmitAsync(Plain);

        Assert.Equal(EpochStage.Submitted, outcome.Stage);
        Assert.Empty(outcome.Warnings);
    }

    [Fact]
    public async Task One_old_binary_is_a_warning_and_prevents_the_epoch_only_together_with_another_fault()
    {
        var next = Approved(NextEpoch.Draft(Current, stateMachineVersion: 2), 0, 1, 2);
        _replicas.Status = new ChainStatus(Current, [Upgraded, Upgraded, null, Report()]);
        Assert.Matches("^the binary of r3 does not support .*2 replicas would vote", (await SubmitAsync(next)).Reason);
        Assert.Empty(_replicas.Approvals);

        _replicas.Status = new ChainStatus(Current, [Upgraded, Upgraded, Upgraded, Report()]);
        var outcome = await SubmitAsync(next);

        Assert.Equal(EpochStage.Submitted, outcome.Stage);
        Assert.Matches("^the binary of r3 does not support version 2.*an empty data directory", Assert.Single(outcome.Warnings));
    }

    [Fact]
    public void A_replica_that_reports_an_older_typed_format_cannot_run_the_move_from_format_4()
    {
        var chain = KeyGenerator.CreateInAnyFormat("format", 4, ChainOptions.Default with { Limits = Limits with { TypedFormat = 4 } }).Genesis;
        var first = EpochConfiguration.Of(chain);
        var next = NextEpoch.Draft(first, limits: first.Limits with { TypedFormat = Latest.Format }).Configuration;
        var reply = WireValues.ToWire(id: 1, Report());
        var (current, old) = (WireValues.Status(default, reply), WireValues.Status(default, new(reply) { LatestTypedFormat = 5 }));

        Assert.Null(new EpochReadiness(new ChainStatus(first, [current, current, current, old]), next).WhyItWouldStop);
        Assert.Matches(
            $"^the binary of r2, r3 does not support typed format {Latest.Format}.*without r2, r3.*--force$",
            new EpochReadiness(new ChainStatus(first, [current, current, old, old]), next).WhyItWouldStop);
    }

    [Fact]
    public async Task Validators_that_lack_the_new_rules_are_named_even_if_they_leave_or_join()
    {
        var next = Approved(NextEpoch.Draft(Current, Admission.Configuration.Validators, stateMachineVersion: 2), 0, 1, 2);

        _replicas.Status = new ChainStatus(Current, [Upgraded, Upgraded, Report(), Report()]);
        Assert.Matches("^the binary of r2, r3 does not support version 2 of the rules.*2 replicas would vote", (await SubmitAsync(next)).Reason);
        _replicas.Status = new ChainStatus(Current, [Upgraded, Upgraded, Report(), Upgraded]);
        Assert.Equal(EpochStage.Submitted, (await SubmitAsync(next)).Stage);
        _replicas.Status = _replicas.Status with { Followers = [new Follower(next.Configuration.Validators[3], Report())] };
        Assert.Matches("^the binary of r2, r4 .*would stop without r2, r4", (await SubmitAsync(next)).Reason);
    }

    [Theory]
    [InlineData(true, 0, 1)]
    [InlineData(false, 0)]
    [InlineData(false, 2, 3)]
    public async Task A_change_counts_as_dropped_if_more_than_f_of_those_that_accepted_it_say_so(bool isDropped, params int[] reporting)
    {
        var submission = new EpochSubmission(_replicas, Plain);
        _replicas.Problems = [null, null, EpochSubmission.Dropped, EpochSubmission.Dropped];
        await submission.ProposeAsync(TimeSpan.Zero, default);
        _replicas.Status = new(Current, [.. Enumerable.Range(0, 4).Select(i => Report() with { DroppedDraft = reporting.Contains(i) ? Plain.Digest : Admission.Digest })]);

        Assert.Equal(isDropped ? EpochStage.Dropped : EpochStage.Submitted, (await submission.WaitAsync(TimeSpan.Zero, default)).Stage);
    }

    [Theory]
    [InlineData(5000L, 5000L, 5000L, 0L, false)]
    [InlineData(13L, 13L, 13L, 1_000_000L, true)]
    [InlineData(null, null, null, 0L, false)]
    [InlineData(null, null, 5000L, 0L, false)]
    public async Task A_false_height_neither_delays_an_epoch_nor_hides_that_a_new_replica_is_behind(
        long? r0, long? r1, long? r2, long? liar, bool begins)
    {
        _replicas.Status = WithFollowerAt(13, r0, r1, r2, liar);

        Assert.Equal(begins ? EpochStage.Submitted : EpochStage.Invited, (await SubmitAsync(Admission)).Stage);
        Assert.Equal([begins ? 3 : 2], _replicas.Approvals);
    }

    [Fact]
    public async Task One_submission_invites_a_new_replica_and_begins_the_epoch_when_it_has_caught_up()
    {
        _replicas.Status = WithFollowerAt(0, 5000, 5000, 5000, 5000);
        _replicas.Proposed = () => _replicas.Status = WithFollowerAt(5000, 5000, 5000, 5000, 5000);

        var outcome = await new EpochSubmission(_replicas, Admission).ProposeAsync(TimeSpan.FromMinutes(1), default);

        Assert.Equal(EpochStage.Submitted, outcome.Stage);
        Assert.Equal([2, 3], _replicas.Approvals);
    }

    [Fact]
    public async Task Force_overrides_a_new_replica_that_claims_to_be_behind()
    {
        _replicas.Status = WithFollowerAt(0, 5000, 5000, 5000, 5000);

        Assert.Equal(EpochStage.Submitted, (await SubmitAsync(Admission, force: true)).Stage);
    }

    [Fact]
    public async Task A_replica_without_its_new_keys_prevents_the_epoch_unless_it_is_forced()
    {
        var renewed = ReplicaKeys.Create(Current, new ReplicaId(3)).Describe(Current.Validators[3].Address);
        var next = Approved(NextEpoch.Draft(Current, Current.Validators.SetItem(3, renewed)), 0, 1, 2);
        _replicas.Problems = [null, null, null, new("in other words", Obstacles.Approvals | Obstacles.NewKeys)];

        Assert.Matches("^r3 cannot load its new keys.*--force$", (await SubmitAsync(next)).Reason);
        Assert.Equal([2], _replicas.Approvals);
        Assert.Equal(EpochStage.Submitted, (await SubmitAsync(next, force: true)).Stage);
    }

    [Fact]
    public async Task An_operator_learns_of_every_check_that_force_would_skip()
    {
        var renewed = ReplicaKeys.Create(Current, new ReplicaId(2)).Describe(Current.Validators[2].Address);
        var next = Approved(NextEpoch.Draft(Current, Current.Validators.SetItem(2, renewed), stateMachineVersion: 2), 0, 1, 3);
        _replicas.Problems = [null, null, Objection.OfNewKeys(renewed.Replica), null];
        _replicas.Status = new(Current, [Upgraded, null, Upgraded, Report()]);

        Assert.Contains("; also, r2 cannot load its new keys", (await SubmitAsync(next)).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lie", null, null, null, null)]
    [InlineData("lie", "true", "true", "true", "true")]
    [InlineData(null, "true", "true", "true", "true; the epoch may still begin, because r0 accepted it")]
    [InlineData("\u001b\"", "b", "c", "d", """according to r0: "??"; according to r1: "b"; according to r2: "c"; according to r3: "d" """)]
    public async Task One_response_to_a_proposal_does_not_decide_what_the_operator_is_told(
        string? liar, string? r1, string? r2, string? r3, string? reason)
    {
        _replicas.Problems = [liar, r1, r2, r3];

        var outcome = await SubmitAsync(Plain);

        Assert.Equal((reason is null ? EpochStage.Submitted : EpochStage.Rejected, reason?.Trim()), (outcome.Stage, outcome.Reason));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_code_of_a_response_decides_whether_new_validators_are_invited_and_not_its_words(bool isPending)
    {
        var objection = isPending ? new Objection("later", Obstacles.NewValidators) : Objection.OfNewValidators("r4").Text;
        _replicas.Problems = [objection, objection, objection, objection];

        Assert.Equal(isPending ? EpochStage.Invited : EpochStage.Rejected, (await SubmitAsync(Admission)).Stage);
    }

    [Fact]
    public void One_replica_cannot_invent_a_pending_change()
    {
        var reporting = Report() with { PendingEpoch = Encoding.UTF8.GetString(EpochFile.Encode(Plain, indented: false)) };

        Assert.Empty(PendingEpoch.Of(new ChainStatus(Current, [Report(), Report(), Report(), reporting])));
        Assert.Single(PendingEpoch.Of(new ChainStatus(Current, [Report(), Report(), reporting, reporting])));
    }

    [Fact]
    public async Task A_salvage_is_rejected_with_the_command_that_takes_it()
    {
        var salvage = NextEpoch.Draft(Current, salvage: Salvage.Of(Block.GenesisCertificate(Current.ChainId), new([1])));

        Assert.EndsWith("hotstuff restore --salvage", (await SubmitAsync(Approved(salvage, 0, 1, 2))).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_submission_waits_until_its_client_can_remember_the_epoch()
    {
        var epochs = FakeCluster.Prove(FirstEpoch, Plain, new Height(5), validator => SignerOf(validator.Replica.Index));
        var entered = Report() with { Epoch = epochs.Latest.Epoch };
        _replicas.Status = new(epochs.Latest, [entered, entered, entered, null]) { Epochs = epochs };

        var waiting = new EpochSubmission(_replicas, Plain).WaitAsync(Eventually.Deadline, default);
        _replicas.Status = _replicas.Status with { Witnesses = 2 };

        Assert.True(await waiting is { Stage: EpochStage.Begun, Status.IsWitnessed: true });
    }

    private static ChainStatus WithFollowerAt(long follower, params long?[] heights) =>
        new(Current, [.. heights.Select(height => height is { } known ? Report(known) : null)])
        {
            Followers = [new Follower(Admission.Configuration.Validators[3], Report(follower))],
        };

    private Task<EpochOutcome> SubmitAsync(NextEpoch next, bool force = false) =>
        new EpochSubmission(_replicas, next) { Force = force }.ProposeAsync(TimeSpan.Zero, default);

    private sealed class ScriptedReplicas : IEpochReplicas
    {
        public ChainStatus Status { get; set; } = new(Current, [Report(), Report(), Report(), Report()]);

        public Objection?[] Problems { get; set; } = new Objection?[4];

        public Action? Proposed { get; set; }

        /// <summary>The number of approvals in each proposal.</summary>
        public List<int> Approvals { get; } = [];

        public TimeProvider Time => TimeProvider.System;

        public Task<ChainStatus> AskAsync(NextEpoch? next, CancellationToken cancellation) => Task.FromResult(Status);

        public Task<IReadOnlyList<ProposalAnswer>> ProposeAsync(NextEpoch next, CancellationToken cancellation)
        {
            Approvals.Add(next.Approvals.Length);
            Proposed?.Invoke();
            var missing = next.Problem(Current) is { } text ? new Objection(text, Obstacles.Approvals) : null;
            return Task.FromResult<IReadOnlyList<ProposalAnswer>>(
            [
                .. Problems.Select(problem => problem ?? missing).Select((problem, i) =>
                    new ProposalAnswer(new ReplicaId(i), IsReached: true, problem?.Text, problem?.Obstacles ?? Obstacles.None)),
            ]);
        }
    }
}
