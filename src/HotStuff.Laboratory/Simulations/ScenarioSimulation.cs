using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Shows a small fixed scenario.</summary>
internal static class ScenarioSimulation
{
    /// <summary>Prints a trace by default. A page uses the scenario's longer version.</summary>
    public static async Task RunAsync(SimulationRequest request, CancellationToken cancellationToken)
    {
        var (protocol, scenario) = (request.Protocol, request.Scenario!);
        var display = request.Display.IsAsked ? request.Display : request.Display with { Trace = true };
        if (display.PageFile is not null)
            await display.WritePageAsync(Demonstrate(protocol, scenario), cancellationToken);
        if (display.Trace || display.MermaidFile is not null)
            await display.ShowAsync(Scenarios.Run(scenario, protocol), Scenarios.Replicas, cancellationToken);
    }

    private static ReplayTrace Demonstrate(string protocol, string scenario)
    {
        ReplayRecorder? recorder = null;
        var events = Demonstration.Run(scenario, protocol, cluster => recorder = new ReplayRecorder(cluster));
        var title = scenario == "view-change"
            ? $"HotStuff, {protocol}: a dead leader"
            : $"HotStuff, {protocol}: commands without trouble";
        return recorder!.Finish(title, $"hotstuff simulate --protocol {protocol} --scenario {scenario} --page FILE", events);
    }
}
