using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Checks an epoch change, proposes it, and waits for it. Every tool that submits a change uses this class.</summary>
internal sealed class EpochSubmission(IEpochReplicas replicas, NextEpoch next)
{
    public const string Dropped = "the change was dropped because no quorum voted for it: check that the validators run and have its "
        + "rules, and submit it again";

    private const int MaxReasonLength = 400;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200);

    // The time that validators get to connect to a new one. It may be running although the operator cannot reach it.
    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(2);

    // Those that rejected the change may still report the drop of an earlier attempt.
    private List<ReplicaId> _accepted = [];

    public EpochSubmission(ClientOptions options, NextEpoch next, TimeSpan answerBound)
        : this(new EpochReplicas(options, answerBound), next)
    {
    }

    /// <summary>Skips the checks that depend on what replicas report about themselves.</summary>
    public bool Force { get; init; }

    /// <summary>Proposes to the operator's own node instead of all validators. It returns the problem, and is trusted.</summary>
    public Func<NextEpoch, Objection?>? LocalProposer { get; init; }

    private Epoch Epoch => next.Configuration.Epoch;

    private Backoff Pauses => Backoff.ForPeers(next.Configuration.Committee.Size - 1, FirstPause);

    /// <summary>Proposes the change if it is approved and safe. New validators are invited as soon as f+1 replicas have approved.</summary>
    /// <param name="catchUp">How long a fully approved change waits for new validators that are running.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<EpochOutcome> ProposeAsync(TimeSpan catchUp, CancellationToken cancellation)
    {
        var outcome = await AttemptAsync(cancellation);
        var (started, pause) = (replicas.Time.GetTimestamp(), TimeSpan.Zero);
        while (outcome.Stage == EpochStage.Invited && next.Problem(outcome.Status.Configuration) is null
            && replicas.Time.GetElapsedTime(started) is var waited && waited < catchUp && (outcome.Advice is null || waited < ConnectTime))
        {
            pause = Pauses.After(pause);
            await Task.Delay(pause, replicas.Time, cancellation);
            outcome = await AttemptAsync(cancellation);
            // One replica may have accepted the previous attempt.
            if (outcome.Stage == EpochStage.AlreadyBegun)
                return new EpochOutcome(EpochStage.Submitted, outcome.Status);
        }

        return outcome;
    }

    /// <summary>Waits until a quorum runs in the epoch. After a timeout, the stage is <see cref="EpochStage.Submitted"/>.</summary>
    public async Task<EpochOutcome> WaitAsync(TimeSpan bound, CancellationToken cancellation)
    {
        var (started, pause) = (replicas.Time.GetTimestamp(), TimeSpan.Zero);
        string? halted = null;
        while (true)
        {
            // The epoch change is in progress, so one poll without responses is not a failure.
            var status = await replicas.AskAsync(next, cancellation);
            var decided = Decided(status);
            if (decided is { Stage: EpochStage.Superseded })
                return decided;
            // The client may learn of the new epoch during a poll, while the responses still come from the old validators.
            if (decided is not null && status.Configuration.Epoch >= Epoch)
            {
                halted = status.WhyItStands;
                // A status can overtake its replica's announcement of the epoch, without which the client would not remember it.
                if (halted is null && (status.IsWitnessed || replicas.Time.GetElapsedTime(started) >= bound))
                    return new EpochOutcome(EpochStage.Begun, status);
            }

            if (decided is null && IsDropped(status))
            {
                var reasons = new EpochReadiness(status, next.Configuration).OldBinaries.Prepend(Dropped);
                return new EpochOutcome(EpochStage.Dropped, status, $"epoch {Epoch.Number} has not begun: {string.Join("; ", reasons)}");
            }

            if (replicas.Time.GetElapsedTime(started) >= bound)
            {
                var state = halted is not null ? $"has begun, but {halted}"
                    : status.WhyOutdated is { } unproven ? $"may have begun: {unproven}"
                    : status.Replicas.All(replica => replica is null) ? "may have begun, but no replica answers"
                    : $"has not begun within {bound.TotalSeconds:0} s; it may still begin when a quorum runs, so keep its new keys";
                return new EpochOutcome(EpochStage.Submitted, status, $"epoch {Epoch.Number} {state}");
            }

            pause = Pauses.After(pause);
            await Task.Delay(pause, replicas.Time, cancellation);
        }
    }

    /// <summary>The reason that f+1 replicas give. Otherwise each reason with its sources, because it may be a lie.</summary>
    internal static string ReasonOf(IEnumerable<ProposalAnswer> answers, Committee committee)
    {
        var reasons = answers.Where(answer => answer.IsReached)
            .GroupBy(answer => answer.Problem is { } problem ? Shown(problem) : "accepted", one => one.Replica, StringComparer.Ordinal)
            .OrderByDescending(same => same.Count())
            .ToList();
        return reasons.Count == 0 ? "no replica answers"
            : reasons[0].Count() >= committee.MinWitnesses ? reasons[0].Key
            : string.Join("; ", reasons.Select(same => $"according to {string.Join(", ", same)}: \"{same.Key}\""));

        static string Shown(string text) => string.Concat(text.Take(MaxReasonLength).Select(c => c is < ' ' or > '~' or '"' ? '?' : c));
    }

    private async Task<EpochOutcome> AttemptAsync(CancellationToken cancellation)
    {
        var status = await replicas.AskAsync(next, cancellation);
        if (Decided(status) is { } decided)
            return decided;
        var current = status.Configuration;
        if (WhyNotProposed(status) is { } wrong)
            return new EpochOutcome(EpochStage.Rejected, status, wrong);
        if (next.Problem(current) is { } missing)
            return await InviteAsync(status, missing, cancellation);

        var readiness = new EpochReadiness(status, next.Configuration);
        if (!Force)
        {
            // Give all reasons at once: one replica's claim can make the operator use Force, which skips the other checks too.
            var halts = readiness.WhyItWouldStop;
            var lacking = await NewKeysCheck.AskAsync(replicas, current, next, cancellation);
            string?[] reasons = [halts, lacking, readiness.WhyNotCaughtUp];
            if ((halts ?? lacking) is not null)
                return new EpochOutcome(EpochStage.Rejected, status, string.Join("; also, ", reasons.OfType<string>()));
            if (readiness.WhyNotCaughtUp is { } behind)
                return await InviteAsync(status, behind, cancellation);
        }

        var outcome = LocalProposer is null ? await ProposeToAllAsync(status, cancellation) : LocalProposer(next) switch
        {
            null => new EpochOutcome(EpochStage.Submitted, status),
            { Obstacles: Obstacles.NewValidators } problem => await InviteAsync(status, problem.Text, cancellation),
            var problem => new EpochOutcome(EpochStage.Rejected, status, problem.Text),
        };
        return outcome with { Warnings = readiness.Warnings };
    }

    private string? WhyNotProposed(ChainStatus status) =>
        (next.Configuration.Salvage is null ? null : EpochRules.SalvageIsOffline)
        ?? status.WhyOutdated
        ?? (status.Replicas.All(replica => replica is null) ? "no replica answers" : null)
        ?? EpochRules.WhyNot(status.Configuration, next.Configuration);

    /// <summary>Makes the change the pending one, with too few approvals to begin it.</summary>
    private async Task<EpochOutcome> InviteAsync(ChainStatus status, string reason, CancellationToken cancellation)
    {
        var (current, joins) = (status.Configuration, status.Followers.Count > 0);
        var needed = current.Committee.OneHonest;
        if (next.ApprovedBy(current).Count < needed)
        {
            var advice = joins ? $"; new replicas may follow the chain once it is submitted with {needed} approvals" : "";
            return new EpochOutcome(EpochStage.Rejected, status, reason + advice);
        }

        var isApproved = next.Problem(current) is null;
        var answers = await replicas.ProposeAsync(isApproved ? next.ToInvitation(current) : next, cancellation);
        var declined = answers.Where(one => one.Obstacles.HasFlag(Obstacles.Declined)).ToList();
        // With all approvals, it overcomes its expiry and other drafts. Its new validators are not connected, so it does not begin yet.
        if (isApproved && declined.Count >= current.Committee.Quorum
            && status.Followers.Any(follower => current.FindNode(follower.Replica.Replica) is null))
        {
            return await ProposeToAllAsync(status, cancellation);
        }

        var outcome = declined.Count >= needed
            ? new EpochOutcome(EpochStage.Rejected, status, $"{reason}; {ReasonOf(declined, current.Committee)}")
            : new EpochOutcome(joins ? EpochStage.Invited : EpochStage.Rejected, status, reason);
        return outcome with { Unreachable = UnreachableOf(answers) };
    }

    private async Task<EpochOutcome> ProposeToAllAsync(ChainStatus status, CancellationToken cancellation)
    {
        var committee = status.Configuration.Committee;
        var answers = await replicas.ProposeAsync(next, cancellation);
        _accepted = [.. answers.Where(answer => answer is { IsReached: true, Problem: null }).Select(answer => answer.Replica)];
        var rejected = answers.Where(answer => answer is { IsReached: true, Problem: not null }).ToList();
        var submitted = new EpochOutcome(EpochStage.Submitted, status) { Unreachable = UnreachableOf(answers) };
        if (_accepted.Count > committee.MaxFaulty || (_accepted.Count > 0 && rejected.Count <= committee.MaxFaulty))
            return submitted;

        // Slow replicas reject a change that has begun in the meantime.
        if (Decided(await replicas.AskAsync(next, cancellation)) is { } decided)
            return decided.Stage == EpochStage.Superseded ? decided : submitted;
        var isInvited = rejected.Count(answer => answer.Obstacles.HasFlag(Obstacles.NewValidators)) > committee.MaxFaulty;
        var doubt = _accepted.Count == 0 ? "" : $"; the epoch may still begin, because {string.Join(", ", _accepted)} accepted it";
        var stage = isInvited ? EpochStage.Invited : EpochStage.Rejected;
        return submitted with { Stage = stage, Reason = ReasonOf(rejected, committee) + doubt };
    }

    /// <summary>Null unless a certificate proves that an epoch with this number has begun.</summary>
    private EpochOutcome? Decided(ChainStatus status) =>
        status.Epochs?.Find(Epoch) is not { } begun ? null
        : next.Describes(begun) ? new EpochOutcome(EpochStage.AlreadyBegun, status, status.WhyOutdated ?? status.WhyItStands)
        : new EpochOutcome(
            EpochStage.Superseded,
            status,
            $"epoch {Epoch.Number} has begun with a different change, so this one was not applied: draft it again");

    private bool IsDropped(ChainStatus status) => status.Configuration.Committee.Validators.Zip(status.Replicas)
        .Count(one => one.Second?.DroppedDraft == next.Digest && _accepted.Contains(one.First)) >= status.Configuration.Committee.OneHonest;

    private static List<ReplicaId> UnreachableOf(IEnumerable<ProposalAnswer> answers) =>
        [.. answers.Where(answer => !answer.IsReached).Select(answer => answer.Replica)];
}
