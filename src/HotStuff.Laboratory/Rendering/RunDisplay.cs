using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Simulation;
using HotStuff.Web;

namespace HotStuff.Laboratory;

/// <summary>The optional outputs of a simulated run: a printed sequence diagram, a Mermaid file and a replay page.</summary>
internal sealed record RunDisplay(bool Trace, string? MermaidFile, string? PageFile)
{
    // The default encoder escapes characters that could close the enclosing script element.
    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    public bool IsAsked => Trace || MermaidFile is not null || PageFile is not null;

    public async Task WritePageAsync(ReplayTrace trace, CancellationToken cancellationToken)
    {
        if (PageFile is null)
            return;
        await File.WriteAllTextAsync(PageFile, ReplayPage.Create(JsonSerializer.Serialize(trace, Json)), cancellationToken);
        Console.Out.WriteLine(
            $"{PageFile}: {trace.Duration:0} ms of virtual time with {trace.Cluster.Replicas.Count} replicas "
            + $"and {trace.Messages.Count} messages; open it in a browser");
    }

    public async Task ShowAsync(IReadOnlyList<TraceEvent> trace, int replicas, CancellationToken cancellationToken)
    {
        if (Trace)
        {
            foreach (var line in SequenceText.Lines(trace, replicas))
                Console.Out.WriteLine(line);
        }

        if (MermaidFile is not null)
            await File.WriteAllLinesAsync(MermaidFile, MermaidDiagram.Lines(trace, replicas), cancellationToken);
    }
}
