using System.Text.Json;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Asks a program what a new chain must know about its state machine.</summary>
internal sealed record DescriptionPlan(string GenesisFile) : OfflinePlan(GenesisFile)
{
    public static MachineDescription Read(string report) => JsonSerializer.Deserialize<MachineDescription>(report)!;

    public override string Run(IStateMachine machine) =>
        JsonSerializer.Serialize(new MachineDescription(machine.StateMachineName, machine.LatestVersion));
}

/// <summary>A state machine's name, and the latest version of its rules.</summary>
internal sealed record MachineDescription(string Name, int LatestVersion);
