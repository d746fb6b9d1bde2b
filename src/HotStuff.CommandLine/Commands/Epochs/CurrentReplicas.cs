using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Locates the current epoch's replicas from options, and queries them.</summary>
internal sealed class CurrentReplicas(string genesisHelp = "The genesis file of the cluster, instead of --dir")
{
    /// <summary>The first response timeout, which <see cref="SlowReplicas"/> extends. A refused connection fails sooner.</summary>
    public static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    private readonly Option<string?> _directory = CommonOptions.Directory().In(OptionGroup.Connection);
    private readonly Option<string?> _genesis = CommonOptions.Genesis(genesisHelp).In(OptionGroup.Connection);
    private readonly Option<string?> _epoch = EpochOption();

    /// <summary>Whether the observers are asked too, which only commands that display them need.</summary>
    public bool AsksObservers { get; init; }

    public static ProblemException NoAnswer() => new("no replica answers");

    public static Option<string?> EpochOption() => NewOption.OptionalText(
        "--epoch", "A later epoch's file, needed when none of the replicas in the genesis file remain", "FILE").In(OptionGroup.Connection);

    /// <summary>Queries the current replicas, whether or not any responds.</summary>
    /// <exception cref="ProblemException">The current epoch cannot be verified.</exception>
    public static async Task<ChainStatus> AskAsync(ClientOptions options, bool includeEvidence, CancellationToken cancellationToken)
    {
        var status = await HotStuffClient.AskStatusAsync(options, includeDigest: false, AnswerBound, includeEvidence, cancellationToken);
        return status.WhyOutdated is { } why ? throw new ProblemException(why) : status;
    }

    public void AddTo(Command command)
    {
        command.Add(_directory);
        command.Add(_genesis);
        command.Add(_epoch);
    }

    /// <summary>Whether an option names the genesis file.</summary>
    public bool IsGiven(ParseResult arguments) => arguments.IsGiven(_genesis) || arguments.IsGiven(_directory);

    /// <summary>The given options, for a next step that must find the same replicas.</summary>
    public IEnumerable<string> Repeat(ParseResult arguments) => ((Option[])[_directory, _genesis, _epoch]).Where(arguments.IsGiven)
        .SelectMany(option => (string[])[option.Name, arguments.GetResult(option)!.Tokens[^1].Value]);

    /// <summary>Null if the genesis file is named instead.</summary>
    public ClusterDirectory? LocalCluster(ParseResult arguments) =>
        CommonOptions.FindCluster(arguments.GetValue(_genesis), arguments.GetValue(_directory));

    public ClientOptions Read(ParseResult arguments, Genesis? genesis = null) => new()
    {
        Genesis = genesis ?? CommonOptions.FindGenesis(arguments.GetValue(_genesis), arguments.GetValue(_directory)),
        EpochFile = arguments.GetValue(_epoch),
        AsksObservers = AsksObservers,
        WaitsForSlowQuorum = true,
    };

    /// <summary>Queries the current replicas.</summary>
    /// <exception cref="ProblemException">No current replica responds, or the current epoch cannot be verified.</exception>
    public Task<ChainStatus> AskAsync(ParseResult arguments, CancellationToken cancellationToken) =>
        AskAsync(Read(arguments), cancellationToken);

    /// <inheritdoc cref="AskAsync(ParseResult, CancellationToken)"/>
    public static async Task<ChainStatus> AskAsync(ClientOptions options, CancellationToken cancellationToken)
    {
        var status = await AskAsync(options with { AsksForPendingEpoch = true }, includeEvidence: false, cancellationToken);
        if (status.Replicas.All(replica => replica is null))
            throw status.Advice is null ? NoAnswer() : new ProblemException($"{NoAnswer().Message}; {status.Advice}");
        if (status.Advice is { } advice)
            Console.Error.WriteLine($"hotstuff: {advice}");
        return status;
    }
}
