using System.CommandLine;
using HotStuff.Client;

namespace HotStuff.CommandLine;

/// <summary>Locates the current epoch's replicas from options, and queries them.</summary>
internal sealed class PresentReplicas
{
    /// <summary>The response timeout. Refused connections fail sooner.</summary>
    public static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    private readonly Option<string> _directory = CommonOptions.Directory();
    private readonly Option<string?> _genesis = CommonOptions.Genesis("The genesis file of the cluster, instead of --dir");
    private readonly Option<string?> _epoch = EpochOption();

    public static string InTime => $"within {AnswerBound.TotalSeconds:0} s";

    public static ProblemException NoAnswer() => new($"no replica answers {InTime}");

    public static Option<string?> EpochOption() => NewOption.OptionalText(
        "--epoch", "The file of a later epoch, when the replicas of the genesis file are all gone", "FILE");

    public void AddTo(Command command)
    {
        command.Add(_directory);
        command.Add(_genesis);
        command.Add(_epoch);
    }

    public ClientOptions Read(ParseResult arguments) => new()
    {
        Genesis = CommonOptions.FindGenesis(arguments.GetValue(_genesis), arguments.GetRequiredValue(_directory)),
        EpochFile = arguments.GetValue(_epoch),
    };

    /// <summary>Queries the current replicas, and any new ones in the epoch file <paramref name="next"/>.</summary>
    /// <exception cref="ProblemException">No current replica responds.</exception>
    public async Task<ChainStatus> AskAsync(ParseResult arguments, CancellationToken cancellationToken, string? next = null)
    {
        var options = Read(arguments);
        options = next is null ? options : options with { EpochFile = next };
        var status = await HotStuffClient.AskStatusAsync(options, includeDigest: false, AnswerBound, cancellation: cancellationToken);
        return status.Replicas.Any(replica => replica is not null) ? status : throw NoAnswer();
    }
}
