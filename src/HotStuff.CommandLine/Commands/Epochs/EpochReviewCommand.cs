using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch review</c>: shows what a draft changes, without signing it.</summary>
internal sealed class EpochReviewCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly CurrentReplicas _current = new();

    public EpochReviewCommand()
        : base("review", "Lists everything that the next epoch changes, and who has approved it. Signs nothing.")
    {
        Add(_file);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch review epoch-1.json --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var next = NextEpoch.Load(file);
        var previous = await PreviousEpoch.FindAsync(_current.Read(arguments), file, next, cancellationToken);
        var current = previous.Configuration ?? throw new ProblemException(previous.WhyUnknown);
        Console.Out.WriteLine(EpochReview.Headline(Printable.Of(file), next));
        Console.Out.WriteLine(EpochReview.ApprovedBy(next, current, previous.Founders));
        Terminal.Lines(EpochReview.Changes(current.Terms, next.Configuration.Terms, previous.Founders));
        return ExitCode.Ok;
    }
}
