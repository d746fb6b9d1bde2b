using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch submit</c>: starts the next epoch.</summary>
internal sealed class EpochSubmitCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly CurrentReplicas _current = new();
    private readonly Option<double> _wait = NewOption.Seconds("--wait", "How long to wait for the epoch to start", 60, 1, 3600);

    // Without this option, a replica could prevent every change of its keys by claiming that it lacks the new ones.
    private readonly Option<bool> _force = NewOption.Flag(
        "--force", "Starts the epoch even if replicas are down or lack their new keys; with more than f such replicas, the chain halts");

    public EpochSubmitCommand()
        : base(
            "submit",
            "Starts the next epoch if enough replicas have approved it. With fewer approvals, lets the new replicas follow the chain.")
    {
        Add(_file);
        _current.AddTo(this);
        Add(_wait);
        Add(_force);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch submit epoch-1.json --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var next = NextEpoch.Load(file);
        var current = await _current.AskAsync(arguments, cancellationToken, file);
        var (options, bound) = (_current.Read(arguments), TimeSpan.FromSeconds(arguments.GetValue(_wait)));
        if (HasBegun(next, current))
        {
            if (current.Configuration.Epoch <= next.Configuration.Epoch)
                await FollowAsync(options with { EpochFile = options.EpochFile ?? file }, next, bound, cancellationToken);
            Console.Out.WriteLine($"epoch {next.Configuration.Epoch.Number} has begun already");
            return ExitCode.Ok;
        }

        if (current.WhyNoEpoch is { } tooOld)
            throw new ProblemException(tooOld);
        if (current.Behind is { } behind)
        {
            // Announce the epoch with one approval, so that the validators accept the new replica's connections. It may be behind because
            // it started before they did so.
            var invitation = next.ToInvitation(current.Configuration);
            await HotStuffClient.ProposeEpochAsync(options, invitation, CurrentReplicas.AnswerBound, cancellationToken);
            throw new ProblemException(
                $"{behind.Replica.Replica} has executed height {behind.Status!.Executed.Number} of {current.Height.Number}: "
                + "submit again when it has caught up");
        }

        if (!arguments.GetValue(_force) && next.Problem(current.Configuration) is null)
        {
            var why = current.WhyItWouldStop(next.Configuration)
                ?? await NewKeysCheck.AskAsync(options, current.Configuration, next, CurrentReplicas.AnswerBound, cancellationToken);
            if (why is not null)
                throw new ProblemException(why);
        }

        var answers = await HotStuffClient.ProposeEpochAsync(options, next, CurrentReplicas.AnswerBound, cancellationToken);
        foreach (var answer in answers.Where(answer => !answer.IsReached))
            Console.Out.WriteLine($"{answer.Replica} cannot be reached");
        var invited = next.Configuration.Committee.Members.Where(member => current.Configuration.FindNode(member) is null).ToList();
        if (answers.All(answer => !answer.IsReached || answer.Problem is not null))
        {
            var problem = answers.FirstOrDefault(answer => answer.IsReached)?.Problem ?? "no replica answers";
            if (invited.Count > 0 && next.MayFollow(current.Configuration) && next.ApprovedBy(current.Configuration).Count > 0)
                Console.Out.WriteLine(
                    $"{string.Join(", ", invited)} may follow the chain now: start {(invited.Count == 1 ? "it" : "them")} with this file");
            throw new ProblemException(problem);
        }

        await FollowAsync(options, next, bound, cancellationToken);
        var begun = next.Configuration;
        Console.Out.WriteLine($"epoch {begun.Epoch.Number} has begun with {EpochReview.NodesOf(begun.Terms)}");
        return ExitCode.Ok;
    }

    /// <exception cref="ProblemException">A different change took this epoch number.</exception>
    private static bool HasBegun(NextEpoch next, ChainStatus status)
    {
        var epoch = next.Configuration.Epoch;
        if (status.Epochs?.Find(epoch) is not { } begun)
            return false;
        return next.Describes(begun)
            ? true
            : throw new ProblemException(
                $"epoch {epoch.Number} has begun with a different change, so this one was not applied: draft it again");
    }

    /// <summary>Waits until a quorum runs in the epoch.</summary>
    private static async Task FollowAsync(ClientOptions options, NextEpoch next, TimeSpan bound, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        var (hasBegun, outcome) = (false, "");
        while (TimeProvider.System.GetElapsedTime(started) < bound)
        {
            // The epoch change is in progress, so one poll without responses is not a failure.
            var status = await HotStuffClient.AskStatusAsync(
                options, includeDigest: false, CurrentReplicas.AnswerBound, cancellation: cancellationToken);
            // The client may learn of the new epoch during a poll, while the responses still come from the old validators. So also check
            // that the responses are those of the new epoch.
            if (HasBegun(next, status) && status.Configuration.Epoch >= next.Configuration.Epoch)
            {
                if (status.WhyItStands is not { } why)
                    return;
                (hasBegun, outcome) = (true, $"has begun, but {why}");
            }
            else if (!hasBegun && status.WhyOutdated is { } unproven)
            {
                outcome = $"may have begun: {unproven}";
            }
            else if (!hasBegun)
            {
                outcome = status.Replicas.Any(replica => replica is not null)
                    ? $"has not begun within {bound.TotalSeconds:0} s; it may still begin when a quorum runs, so keep its new keys"
                    : "may have begun, but no replica answers";
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
        }

        throw new ProblemException(
            $"epoch {next.Configuration.Epoch.Number} {outcome}; hotstuff epoch status shows the state of the replicas");
    }
}
