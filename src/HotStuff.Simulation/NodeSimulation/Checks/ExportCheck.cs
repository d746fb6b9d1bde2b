using System.Text;
using System.Text.Json;
using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>Compares the export of an audit with the change feed, as a subscriber has received it, and with the ledger's state.</summary>
internal sealed class ExportCheck(NodeWorld world)
{
    /// <summary>Executes all blocks on the new ledger.</summary>
    public void Verify(Ledger ledger, List<Change> feed, List<Ledger.Posting> postings)
    {
        var lines = Export(ledger);
        // Every successful command of the ledger writes a posting. Ticks and queries have no request id.
        var executions = lines.FindAll(line => line.Outcome is "ok" && (line.RequestId is not null || line.Kind is not "command"));
        if (lines.Except(executions).FirstOrDefault(line => line.Change is not null) is { } stray)
            Fail($"has a change without an execution: {stray}");
        if (executions.Count < feed.Count || executions.Count(line => line.Kind is not "version") != postings.Count)
            Fail($"has {executions.Count} executions for {feed.Count} changes and {postings.Count} postings");
        if (executions.Zip(feed).FirstOrDefault(pair => !Matches(pair.First, pair.Second)) is ({ } wrong, var change))
            Fail($"has {wrong} in place of change {change.Number}, {change.Name}");
        var deposited = executions.Where(line => line.Name is nameof(Ledger.Deposit))
            .Sum(line => line.Command.GetProperty("amount").GetInt64());
        if (deposited != postings.Where(posting => posting.Kind == Ledger.Kind.Deposit).Sum(posting => posting.Amount))
            Fail($"has deposits of {deposited} in all, unlike the state");

        foreach (var line in lines.Where(line => line.Outcome is "repeated" or "migrating" || line.Kind is "timer"))
            world.Count($"exported as {(line.Kind is "timer" ? line.Kind : line.Outcome)}");
    }

    private static bool Matches(Line line, Change change) =>
        (line.Change, line.Height, line.Name) == (change.Number, change.Height.Number, change.Name)
        && JsonElement.DeepEquals(line.Command, JsonElement.Parse(change.Command.Span))
        && line.ResultBytes.AsSpan(1).SequenceEqual(change.Answer.Span)
        // Typed format 1 records neither the caller nor the cause.
        && (change.Version is null || (line.Caller, line.Kind is "timer") == (change.Caller?.Name, change.IsFromTimer));

    private List<Line> Export(IStateMachine ledger)
    {
        using var file = new MemoryStream();
        CommandExport? export = null;
        foreach (var state in world.Chain.Replay(ledger))
            state.Observer = export ??= new CommandExport(file, state, ledger);
        export?.Dispose();
        var lines = Encoding.UTF8.GetString(file.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return [.. lines.Select(line => JsonSerializer.Deserialize<Line>(line, JsonSerializerOptions.Web)!)];
    }

    private void Fail(string finding) => world.Fail(Checks.Auditable, $"the export {finding}");

    private sealed record Line(
        long Height,
        string Kind,
        string? Caller,
        string? RequestId,
        string? Name,
        JsonElement Command,
        string Outcome,
        long? Change,
        byte[]? ResultBytes);
}
