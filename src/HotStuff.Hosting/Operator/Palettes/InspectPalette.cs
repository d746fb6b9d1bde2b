using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.StateMachine;

namespace HotStuff.Operator;

/// <summary><c>inspect</c>: read-only views of the state, the blocks and the refusals. Each command is named after its view.</summary>
internal sealed class InspectPalette : ICommandPalette
{
    private const int DefaultLimit = 20;

    private static readonly CommandOption Limit = new(
        "-n", "--limit", "N", $"The number of items on a page, 1 to {Paging.MaxLimit} (default {DefaultLimit})");
    private static readonly CommandOption Cursor = new("-c", "--cursor", "CURSOR", "Continues after the page that gave this cursor");
    private static readonly CommandOption Key = new(
        "-k", "--key", "KEY", "The row with this key, or the rows whose composite key begins with these parts");
    private static readonly CommandOption From = new("-f", "--from", "KEY", "The lowest key");
    private static readonly CommandOption Before = new("-b", "--before", "KEY", "The key before which the rows end");
    private static readonly CommandOption Reverse = new("-r", "--reverse", null, "Lists the highest key first");
    private static readonly CommandOption Caller = new(
        "-w", "--caller", "CALLER", "Only the refusals of this member, grant name, MEMBER/NAME or session");

    private static readonly CommandOption Index = new("-i", "--index", "INDEX", "Selects and orders the rows by the keys of this index");

    public string Name => "inspect";

    public string Description => "The state, blocks and refusals of this node's replica";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        View("tables", operand: null, "Lists the tables with their numbers of rows"),
        View("rows", "TABLE", "Lists a table's rows in key order", Index, Key, From, Before, Reverse, Limit, Cursor),
        View("timers", operand: null, "Lists the pending timers, the next one first", Limit, Cursor),
        View("changes", operand: null, "Lists the recent changes, newest first", Limit, Cursor),
        View("history", "TABLE", "Lists who changed a row, when, and with which command, newest first", Key, Limit, Cursor),
        View("storage", operand: null, "Lists how much of the storage quota each member uses, largest first"),
        View("block", "HEIGHT", "Lists the decoded commands of a committed block", Limit, Cursor),
        View("refusals", operand: null, "Lists recent refusals with caller and reason, newest first", Caller, Limit, Cursor),
        View("unmigrated", operand: null, "Lists the rows that a new version failed to read, index or migrate", Limit, Cursor),
        View("values", operand: null, "Lists the private values that this host lacks, and those that it has set aside", Limit, Cursor),
    ];

    /// <exception cref="CommandProblemException">An argument is invalid.</exception>
    public static ViewRequest RequestOf(string command, CommandArguments arguments)
    {
        var view = Enum.Parse<InspectedView>(command, ignoreCase: true);
        if (view == InspectedView.History && arguments.Text(Key) is null)
            throw CommandProblemException.Usage($"inspect history needs the row's key: add {Key.Name} KEY");
        return new ViewRequest(view, arguments.Number(Limit, DefaultLimit, 1, Paging.MaxLimit), arguments.Text(Cursor))
        {
            Rows = view is InspectedView.Rows or InspectedView.History ? RowsOf(arguments) : null,
            BlockHeight = view == InspectedView.Block ? HeightOf(arguments.Operand) : 0,
            Caller = arguments.Text(Caller),
        };
    }

    /// <summary>Wraps the JSON of a <see cref="Listing"/>. A history from archives names where their audit began.</summary>
    public static CommandResult ResultOf(ViewRequest request, JsonNode page, string? auditedFrom = null)
    {
        var items = request.View switch
        {
            InspectedView.Block => "commands",
            InspectedView.History => "changes",
            InspectedView.Unmigrated => "unmigrated rows",
            var view => view.ToString().ToLowerInvariant(),
        };
        return new CommandResult
        {
            Shape = ResultShape.Page,
            Data = page,
            // The command of an import has hundreds of other rows.
            Summarized = request.View == InspectedView.History ? ["command", "response"] : null,
            Note = page["next"] is { } next ? $"for more {items}, repeat the command with {Cursor.Name} {next}"
                : auditedFrom is not null ? $"no other changes of this key from {auditedFrom} to height {page["height"]}"
                : request.View == InspectedView.History ? "the feed has no earlier changes of this key; for all, inspect an archive"
                : page["items"] is JsonArray { Count: 0 } ? $"no {items} at height {page["height"]}"
                : null,
        };
    }

    private static OperatorCommand View(string name, string? operand, string description, params CommandOption[] options) => new()
    {
        Name = name,
        Description = description,
        Options = options,
        Operand = operand,
        NeedsOperand = operand is not null,
        Handler = (context, arguments, cancellation) => ShowAsync(context, RequestOf(name, arguments), cancellation),
    };

    private static async Task<CommandAnswer> ShowAsync(OperatorContext context, ViewRequest request, CancellationToken cancellation)
    {
        try
        {
            if (request.View == InspectedView.Values)
                return await ShowValuesAsync(context.Node, request, cancellation);
            var replica = context.Node.Inspected ?? throw new CommandProblemException("this node cannot be inspected");
            var (height, page) = await replica.ListAsync(request, cancellation);
            return ResultOf(request, page.ToJson(height));
        }
        catch (InspectionException problem)
        {
            throw new CommandProblemException(problem.Message, problem.IsUsage);
        }
    }

    private static async Task<CommandResult> ShowValuesAsync(IOperatedNode node, ViewRequest request, CancellationToken cancellation)
    {
        var report = node.Counters.Values ?? throw new CommandProblemException("this node has no private values");
        var paging = new Paging(request.Limit, request.Cursor);
        if (request.Cursor?.Split('/') is not (null or [_, _, _]))
            throw paging.BadCursor();
        // The list changes between pages, so the cursor is a key.
        var rest = report.Values.Where(value => string.CompareOrdinal(KeyOf(value), request.Cursor) > 0);
        var page = paging.Take(rest.OrderBy(KeyOf, StringComparer.Ordinal), sizeOf: _ => 0, KeyOf, value => new JsonObject
        {
            ["state"] = StateOf(value),
            ["sender"] = value.Sender,
            ["id"] = $"{value.Id}",
            ["keptUntil"] = Shown.Time(value.SetAsideUntil),
        }).ToJson((await node.ReportAsync(withDigest: false, cancellation)).Status.Executed);
        (page["missing"], page["setAside"]) = (report.Missing, report.SetAside);
        var result = ResultOf(request, page);
        var listed = report.Values.Count < report.Missing + report.SetAside ? $", of which the host lists {report.Values.Count}" : "";
        var more = page["next"] is null ? "" : $"; {result.Note}";
        return result with { Note = $"{report.Missing} missing and {report.SetAside} set aside{listed}{more}" };

        static string StateOf(ListedValue value) => value.SetAsideUntil is null ? "missing" : "setAside";

        static string KeyOf(ListedValue value) => $"{StateOf(value)}/{value.Sender}/{value.Id}";
    }

    private static RowSelection RowsOf(CommandArguments arguments) => new(arguments.Operand!)
    {
        Index = arguments.Text(Index),
        Key = arguments.Text(Key),
        From = arguments.Text(From),
        Before = arguments.Text(Before),
        IsDescending = arguments.Has(Reverse),
    };

    private static long HeightOf(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var height) && height > 0
            ? height
            : throw CommandProblemException.Usage($"HEIGHT is '{text}'; allowed: a whole number from 1");
}
