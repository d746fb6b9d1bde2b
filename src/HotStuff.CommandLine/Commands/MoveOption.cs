using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The options that give replicas and observers new addresses.</summary>
internal sealed class MoveOption
{
    public Option<string[]> Option { get; } = NewOption.RepeatableText(
        "--move",
        "New hosts of replicas or observers, by number, separated by commas. Their ports stay, unless I=HOST:P gives a node the ports "
        + "P (management), P+100 (replicas), P+200 (clients), P+300 (HTTP) and P+400 (operators)",
        "I=HOST");

    public Option<bool> Open { get; } = NewOption.Flag("--open", OpenChain.OptionHelp);

    /// <exception cref="ConfigurationProblemException">The hosts take an open chain off loopback, without <see cref="Open"/>.</exception>
    public void CheckHosts(ParseResult arguments, EpochTerms current, ReplicaMoves moves, IEnumerable<string> hosts)
    {
        if (!arguments.GetValue(Open))
            OpenChain.RequireNoExposure(current, moves, hosts);
    }

    public ReplicaMoves Read(ParseResult arguments) => ReplicaMoves.Parse(
        Option.Name, (arguments.GetValue(Option) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)));
}
