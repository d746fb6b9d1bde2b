namespace HotStuff.Simulation;

/// <summary>A trace as a Mermaid sequence diagram.</summary>
internal static class MermaidDiagram
{
    /// <summary>Renders the diagram without a code fence. Writes are omitted, since one precedes every signature.</summary>
    public static IEnumerable<string> Lines(IEnumerable<TraceEvent> trace, int replicas)
    {
        var events = trace.ToList();
        replicas = SequenceText.Lanes(events, replicas);
        yield return "sequenceDiagram";
        for (var i = 0; i < replicas; i++)
            yield return $"    participant r{i}";
        foreach (var one in events)
        {
            var text = Escape(one.Text);
            if (one.Kind == TraceKind.Persist)
                continue;
            yield return one switch
            {
                { Kind: TraceKind.Lost } => $"    r{one.From}--xr{one.To}: {text} (lost)",
                { To: >= 0 } => $"    r{one.From}->>r{one.To}: {text}",
                { From: >= 0 } => $"    Note over r{one.From}: {text}",
                _ => $"    Note over r0,r{replicas - 1}: {text}",
            };
        }
    }

    // Semicolons end a statement in Mermaid, and a hash sign starts an entity.
    private static string Escape(string text) => text.Split('\n')[0].Replace(';', ',').Replace('#', ' ');
}
