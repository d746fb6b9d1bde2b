using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch withdraw</c>: makes the replicas drop a draft.</summary>
internal sealed class EpochWithdrawCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "The key file of a replica in the current epoch; can be repeated",
        HelpName = "FILE",
        Required = true
    };

    private readonly CurrentReplicas _current = new();

    public EpochWithdrawCommand()
        : base("withdraw", "Withdraws a draft. Once f+1 operators have, the replicas reject it and disconnect its new replicas.")
    {
        Add(_file);
        Add(_keys);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch withdraw epoch-1.json --key replica-0.key --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var next = NextEpoch.Load(file);
        var current = (await _current.AskAsync(arguments, cancellationToken)).Configuration;
        if (EpochRules.WhyNot(current, next.Configuration) is { } wrong)
            throw new ProblemException($"{file}: {wrong}");

        IReadOnlyList<ProposalAnswer> answers = [];
        foreach (var key in arguments.GetRequiredValue(_keys))
        {
            using var signer = ReplicaKeyFile.Load(key, current, Pkcs11Hsm.Shared);
            answers = await HotStuffClient.WithdrawAsync(
                _current.Read(arguments), Withdrawal.Create(signer, next), CurrentReplicas.AnswerBound, cancellationToken);
        }

        foreach (var answer in answers.Where(answer => !answer.IsReached))
            Console.Out.WriteLine($"{answer.Replica} cannot be reached");
        var done = answers.Where(answer => answer is { IsReached: true, Problem: null }).ToList();
        var others = answers.Except(done).Where(answer => answer.IsReached).ToList();
        if (done.Count < current.Committee.Quorum)
        {
            throw new ProblemException(others.Count > 0
                ? EpochSubmission.ReasonOf(others, current.Committee)
                : $"only {done.Count} of {current.Committee.Size} replicas have dropped the draft: start the others, and try again");
        }

        if (others.Count > 0)
            Console.Out.WriteLine($"warning: {EpochSubmission.ReasonOf(others, current.Committee)}");
        Console.Out.WriteLine($"the draft {next.Digest} is withdrawn on {string.Join(", ", done.Select(answer => answer.Replica))}");
        return ExitCode.Ok;
    }
}
