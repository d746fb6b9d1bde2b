using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The option that names the ids which <c>hotstuff restore --lost-chain</c> prints.</summary>
internal sealed class RestoredOption(string help)
{
    public Option<string[]> Option { get; } = NewOption.RepeatableText("--restored", $"{help}; can be repeated", "ID");

    public List<RestoreId> Read(ParseResult arguments) =>
    [
        .. (arguments.GetValue(Option) ?? []).Select(text => RestoreId.TryParse(text) ?? throw ProblemException.Usage(
            $"--restored is '{GivenText.Shown(text)}'; allowed: an id that hotstuff restore --lost-chain has printed")).Distinct(),
    ];
}
