using System.CommandLine;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary>Chooses among the state machines of the program <c>hotstuff</c>.</summary>
internal static class BuiltInMachines
{
    public const string KeyValue = MachineNames.KeyValue;
    public const string Events = MachineNames.Events;

    public static Option<string?> Option(string purpose) => NewOption.OptionalChoice("--machine", purpose, "NAME", KeyValue, Events);

    public static IStateMachine Create(string? name) => name == Events ? new EventStore() : new KeyValueStore();

    /// <summary>The machine that <c>--machine</c> or its short form <c>--key-value</c> names; null without either.</summary>
    public static string? Named(string? machine, bool isKeyValue) => !isKeyValue ? machine
        : machine is null ? KeyValue
        : throw ProblemException.Usage("--key-value cannot be combined with --machine");

    /// <summary>The machine for a command without <c>--program</c>: the given one, or the chain's. Null if neither is named.</summary>
    public static string? Choose(string? given, EpochConfiguration epoch)
    {
        if (epoch.Limits.StateMachine is { } own && !MachineNames.IsBuiltIn(own))
            throw ProblemException.Usage($"the chain's state machine is '{own}', which is not built in: name its program with --program");
        if (given is not null)
            EpochRules.RequireMachine(epoch.Limits, given);
        return given ?? epoch.Limits.StateMachine;
    }

    /// <inheritdoc cref="Choose(string, EpochConfiguration)"/>
    public static string? Choose(string? given, string genesisFile) =>
        Choose(given, EpochMemory.KnownTo(Genesis.Load(genesisFile)).Latest);

    /// <summary>Creates a node's machine. The node checks it against the chain and the data directory, as in any other host.</summary>
    public static IStateMachine Open(NodeSettings settings, Genesis genesis)
    {
        var file = NodeEnvironment.Real.OpenMachineFile(settings);
        var limits = EpochChain.TrustedBy(genesis).Latest.Limits;
        var machine = Create(settings.Machine ?? file?.Name ?? limits.StateMachine);
        // Other hosts may have removed a wrapper. This one never had any.
        if (file is { Name: MachineNames.Other })
            throw file.Mismatch(MachineNames.Other, machine.StateMachineName);
        if (file is not { Name: null } || settings.Machine != Events)
            return machine;
        // Every version names the event store before it creates the data, so data without a name is another machine's.
        if (file.IsUnknown)
            throw file.Mismatch(KeyValue, Events);
        EpochRules.RequireMachine(limits, Events);
        file.Record(Events);
        return machine;
    }
}
