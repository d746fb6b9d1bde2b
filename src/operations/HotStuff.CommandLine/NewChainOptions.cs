using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The options that define a new chain. Each command that creates one adds those that it supports.</summary>
internal sealed class NewChainOptions(ChainOptions defaults)
{
    public NewChainOptions()
        : this(ChainOptions.Default)
    {
    }

    public Option<string> Protocol { get; } =
        NewOption.Choice("--protocol", "The protocol variant", defaults.Protocol, [.. ProtocolRules.Names]).In(OptionGroup.Chain);

    public Option<string> Leaders { get; } =
        NewOption.Choice("--leaders", "The leader election policy", defaults.Election, [.. LeaderElections.Names]).In(OptionGroup.Chain);

    public Option<string> Signatures { get; } = NewOption.Choice(
        "--signatures", "The signature scheme, which cannot be changed later", defaults.Signatures, [.. SignatureSuites.Names])
        .In(OptionGroup.Chain);

    public Option<int?> Version { get; } = NewOption.OptionalInteger(
        "--state-machine-version", "The version of the rules to begin with: your program's LatestVersion; by default 1", 1, int.MaxValue)
        .In(OptionGroup.Chain);

    public Option<string[]> Owners { get; } = NewOption.RepeatableText(
        "--owner", "Adds a named owner: NAME=KEY,I,J with its public authority key and its replicas, if any; can be repeated", "OWNER")
        .In(OptionGroup.Chain);

    public LimitOptions Limits { get; } = new(defaults.Limits);

    public ChainOptions Read(ParseResult arguments) => Read(arguments, defaults);

    /// <summary>Options that are not given keep their value in <paramref name="basis"/>.</summary>
    public ChainOptions Read(ParseResult arguments, ChainOptions basis) => new()
    {
        Protocol = arguments.GivenValue(Protocol) ?? basis.Protocol,
        Leaders = arguments.GivenValue(Leaders) ?? basis.Leaders,
        Signatures = arguments.GivenValue(Signatures) ?? basis.Signatures,
        StateMachineVersion = arguments.GivenValue(Version) ?? basis.StateMachineVersion,
        Limits = OwnersFormat.AddTo(
            Limits.ReadNew(arguments, basis.Limits),
            [.. (arguments.GivenValue(Owners) ?? []).Select(text => OwnerOptions.ReadOwner(Owners, text))]),
    };
}
