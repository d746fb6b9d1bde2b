using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch submit</c>: starts the next epoch.</summary>
internal sealed class EpochSubmitCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly CurrentReplicas _current = new();
    private readonly Option<double> _wait = NewOption.Seconds(
        "--wait", "How long to wait for new replicas to catch up, and then for the epoch to start", 60, 1, 3600);

    // Without this option, a replica could prevent every change of its keys by claiming that it lacks the new ones.
    private readonly Option<bool> _force = NewOption.Flag(
        "--force",
        "Starts the epoch even if replicas are down, are behind or lack their new keys; with more than f such replicas, the chain halts");

    public EpochSubmitCommand()
        : base(
            "submit",
            "Starts the next epoch if enough replicas have approved it. With f+1 approvals, lets the new replicas follow the chain.")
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
        var (options, bound) = (_current.Read(arguments), TimeSpan.FromSeconds(arguments.GetValue(_wait)));
        var epoch = next.Configuration;
        if (epoch.ChainId != options.Genesis.ChainId)
        {
            throw new ConfigurationProblemException(
                $"{file}: the file is for chain {epoch.ChainId}, but the genesis file is for chain {options.Genesis.ChainId}");
        }

        var submission = new EpochSubmission(options, next, CurrentReplicas.AnswerBound) { Force = arguments.GetValue(_force) };
        var proposed = await submission.ProposeAsync(catchUp: bound, cancellationToken);
        foreach (var replica in proposed.Unreachable)
            Console.Out.WriteLine($"{replica} cannot be reached");
        foreach (var warning in proposed.Warnings)
            Console.Out.WriteLine($"warning: {warning}");
        if (proposed.Advice is { } advice)
            Console.Out.WriteLine(advice);
        if (proposed.Stage is not (EpochStage.Submitted or EpochStage.AlreadyBegun))
            throw new ProblemException(proposed.Reason!);

        var waited = proposed.Status.Configuration.Epoch <= epoch.Epoch ? await submission.WaitAsync(bound, cancellationToken) : null;
        if (waited is { Stage: not EpochStage.Begun } failed)
        {
            throw new ProblemException(failed.Stage is EpochStage.Superseded or EpochStage.Dropped
                ? failed.Reason!
                : $"{failed.Reason}; hotstuff epoch status shows the state of the replicas");
        }

        Console.Out.WriteLine(proposed.Stage == EpochStage.AlreadyBegun
            ? $"epoch {epoch.Epoch.Number} has begun already"
            : $"epoch {epoch.Epoch.Number} has begun with {EpochReview.NodesOf(epoch.Terms)}");
        return ExitCode.Ok;
    }
}
