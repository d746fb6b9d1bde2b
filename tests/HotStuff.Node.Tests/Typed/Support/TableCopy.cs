using System.Text;

namespace HotStuff.Typed.Tests;

/// <summary>A subscriber's database.</summary>
internal sealed class TableCopy
{
    private readonly Dictionary<string, string> _rows = [];

    public CopyUpdate? Last { get; private set; }

    public List<string> Resets { get; } = [];

    public List<string> Rows => [.. _rows.Select(row => $"{row.Key} {row.Value}").Order(StringComparer.Ordinal)];

    /// <summary>Reads the rows from a snapshot, without the code under test.</summary>
    public static List<string> RowsOf(TypedStateMachine machine) =>
    [
        .. (from entry in machine.EntriesOf()
            from table in machine.Declarations.Tables.Select(one => one.Table)
            where entry.Key.AsSpan().StartsWith(table.Prefix)
            let key = ChangeEncoding.JsonOf(table.KeyFormat, entry.Key.AsSpan(table.Prefix.Length))
            select $"{table.Name} {Encoding.UTF8.GetString(key)} {Encoding.UTF8.GetString(entry.Value)}").Order(StringComparer.Ordinal),
    ];

    /// <summary>Subscribes at the stored position, and applies updates until the condition holds.</summary>
    public async Task FollowAsync(IHotStuffClient chain, Func<CopyUpdate, bool> until, Func<Task>? between = null)
    {
        using var patience = new CancellationTokenSource(Eventually.Deadline);
        await foreach (var update in new TypedClient(chain).CopyAsync(Last?.Position, patience.Token))
        {
            Apply(update);
            if (until(update))
                return;
            await (between?.Invoke() ?? Task.CompletedTask);
        }
    }

    private void Apply(CopyUpdate update)
    {
        if (update.IsReset)
        {
            Resets.Add(update.ResetReason!);
            _rows.Clear();
        }

        // ToDictionary throws if a row comes twice.
        foreach (var (key, row) in update.Rows.ToDictionary(row => $"{row.Table} {Encoding.UTF8.GetString(row.Key.Span)}"))
        {
            if (row.IsRemoved)
                _rows.Remove(key);
            else
                _rows[key] = Encoding.UTF8.GetString(row.Row.Span);
        }

        Last = update;
    }
}

/// <summary>Writes rows of this length, or removes them if it is 0.</summary>
public sealed record Shelve(int First, int Count, int Length, char Letter = 'a') : ICommand;

/// <summary>Each command also changes a row before the shelves, and one after them.</summary>
public sealed class Shelves : TypedStateMachine
{
    private readonly Table<string, int> _totals = new("totals");
    private readonly Table<int, string> _shelves = new("shelves");
    private readonly Table<string, int> _counts = new("counts");

    public void Apply(Shelve shelve)
    {
        foreach (var key in Enumerable.Range(shelve.First, shelve.Count))
        {
            if (shelve.Length == 0)
                _shelves.Remove(key);
            else
                _shelves[key] = new string(shelve.Letter, shelve.Length);
        }

        _counts["commands"] = _totals["commands"] = _totals.GetValueOrDefault("commands") + 1;
    }

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) =>
        grant.Name == "clerk" ? new(change => change.Is<Shelve>(out var shelve) && shelve.Letter == 'c', row => row.Table == "shelves") : null;

    protected override string? WhyDenied(ClientGrant grant, object request) => grant.Name == "guest" && request is ReadChanges ? "no feed" : null;
}
