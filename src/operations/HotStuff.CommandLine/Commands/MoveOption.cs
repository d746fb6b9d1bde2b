using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary>The option <c>--move</c>, which gives replicas and observers new addresses.</summary>
internal sealed class MoveOption
{
    public Option<string[]> Option { get; } = NewOption.RepeatableText(
        "--move",
        "New hosts of replicas or observers, by number, separated by commas. Their ports stay, unless I=HOST:P gives a node the ports "
        + "P (management), P+100 (replicas), P+200 (clients), P+300 (HTTP) and P+400 (operators)",
        "I=HOST");

    public ReplicaMoves Read(ParseResult arguments) => ReplicaMoves.Parse(
        Option.Name, (arguments.GetValue(Option) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)));
}
