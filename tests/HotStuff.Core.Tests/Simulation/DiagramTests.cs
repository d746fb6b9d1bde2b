using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

public class DiagramTests
{
    public static TheoryData<string, string> All
    {
        get
        {
            var all = new TheoryData<string, string>();
            foreach (var protocol in ProtocolRules.Names)
            {
                foreach (var scenario in Scenarios.Names)
                    all.Add(protocol, scenario);
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public void The_documented_diagrams_are_what_the_simulator_makes_today(string protocol, string scenario)
    {
        var diagram = string.Join('\n', MermaidDiagram.Lines(Scenarios.Run(scenario, protocol), Scenarios.Replicas));

        var documented = Checkout.Read($"docs/internals/diagrams/{protocol}.md").ReplaceLineEndings("\n");
        Assert.Contains($"```mermaid\n{diagram}\n```", documented, StringComparison.Ordinal);
    }
}
