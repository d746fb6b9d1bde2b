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
        "--state-machine-version", "The version of the rules to begin with; by default the LatestVersion of --program", 1, int.MaxValue)
        .In(OptionGroup.Chain);

    public Option<string?> Program { get; } = NewOption.OptionalText(
        "--program", "Your service's .dll or executable, from which the chain takes its state machine's name and latest version", "PATH")
        .In(OptionGroup.Chain);

    public Option<string[]> Owners { get; } = NewOption.RepeatableText(
        "--owner", "Adds a named owner: NAME=KEY,I,J with its public authority key and its replicas, if any; can be repeated", "OWNER")
        .In(OptionGroup.Chain);

    public LimitOptions Limits { get; } = new(defaults.Limits);

    public ChainOptions Read(ParseResult arguments) => Read(arguments, defaults);

    /// <summary>Reads the options, and asks the program for what they do not say about its state machine.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="program">The path of the service's program; null if there is none.</param>
    /// <param name="cancellation">Ends the program.</param>
    public async Task<ChainOptions> ReadAsync(ParseResult arguments, string? program, CancellationToken cancellation)
    {
        var terms = Read(arguments);
        var (name, lacksVersion) = (terms.Limits.StateMachine, !arguments.IsGiven(Version));
        if (program is null)
        {
            return name is null || MachineNames.IsBuiltIn(name) || !MachineNames.IsValid(name) || !lacksVersion
                ? terms
                : throw ProblemException.Usage($"{Version.Name} is missing; pass the LatestVersion of '{name}', or use {Program.Name}");
        }

        if (MachineNames.IsBuiltIn(name))
            throw ProblemException.Usage($"{Limits.Machine.Name} cannot be combined with {Program.Name}, which has its own state machine");
        if (!File.Exists(program))
        {
            return !lacksVersion && name is not null
                ? terms
                : throw ProblemException.Usage($"there is no program '{program}' on this machine, so pass its StateMachineName as "
                    + $"{Limits.Machine.Name}, and its LatestVersion as {Version.Name}");
        }

        var machine = await new ServiceProgram(program).DescribeAsync(PortPlan.Default, cancellation);
        if (name is not null && !MachineNames.Fits(name, machine.Name))
            throw ProblemException.Usage($"{Limits.Machine.Name} is '{name}', but the program's state machine is '{machine.Name}'");
        var version = arguments.GivenValue(Version) ?? machine.LatestVersion;
        if (version > machine.LatestVersion)
            throw ProblemException.Usage($"{Version.Name} is {version}, but the program's latest version is {machine.LatestVersion}");
        return terms.For(machine.Name, version);
    }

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
