using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Operator;

/// <summary><c>inspect</c>: read-only views of the state, the blocks and the refusals.</summary>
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
    private static readonly CommandOption Caller = new("-w", "--caller", "CALLER", "Only the refusals of this grant name or session");

    private static readonly Dictionary<OperatorCommand, Show> Views = new([
        View("tables", operand: null, "Lists the tables with their numbers of rows", Tables),
        View("rows", "TABLE", "Lists a table's rows in key order", Rows, Key, From, Before, Reverse, Limit, Cursor),
        View("timers", operand: null, "Lists the pending timers, the next one first", Timers, Limit, Cursor),
        View("changes", operand: null, "Lists the recent changes, newest first", Changes, Limit, Cursor),
        View("block", "HEIGHT", "Lists the decoded commands of a committed block", Block, Limit, Cursor),
        View("refusals", operand: null, "Lists recent refusals with caller and reason, newest first", Refusals, Caller, Limit, Cursor),
    ]);

    private delegate Task<CommandResult> Show(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation);

    public string Name => "inspect";

    public string Description => "The state, blocks and refusals of this node's replica";

    public IReadOnlyList<OperatorCommand> Commands { get; } = [.. Views.Keys];

    /// <summary>Runs one of the <see cref="Commands"/> without a node.</summary>
    /// <exception cref="CommandProblemException">An argument is invalid, or the view cannot be shown.</exception>
    public static Task<CommandResult> RunAsync(
        OperatorCommand command, CommandArguments arguments, IInspectedChain chain, CancellationToken cancellation) =>
        RunAsync(Views[command], arguments, chain, cancellation);

    private static async Task<CommandResult> RunAsync(
        Show show, CommandArguments arguments, IInspectedChain chain, CancellationToken cancellation)
    {
        try
        {
            return await show(chain, arguments, cancellation);
        }
        catch (InspectionException problem)
        {
            throw new CommandProblemException(problem.Message, problem.IsUsage);
        }
    }

    private static KeyValuePair<OperatorCommand, Show> View(
        string name, string? operand, string description, Show show, params CommandOption[] options)
    {
        var command = OperatorPalettes.Command(name, description, OnNodeAsync, options);
        return new(command with { Operand = operand, NeedsOperand = operand is not null }, show);

        async Task<CommandAnswer> OnNodeAsync(OperatorContext context, CommandArguments arguments, CancellationToken cancellation) =>
            await RunAsync(
                show, arguments, context.Node.Inspected ?? throw new CommandProblemException("this node cannot be inspected"), cancellation);
    }

    private static Task<CommandResult> Tables(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation) =>
        ListAsync(chain, arguments, "tables", (state, _) => new Listing(state.Machine.Tables().Select(Describe), Next: null), cancellation);

    private static Task<CommandResult> Rows(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation)
    {
        var rows = new RowSelection(arguments.Operand!)
        {
            Key = arguments.Text(Key),
            From = arguments.Text(From),
            Before = arguments.Text(Before),
            IsDescending = arguments.Has(Reverse),
        };
        return ListAsync(chain, arguments, "rows", (state, paging) => state.Machine.Rows(rows, paging), cancellation);
    }

    private static Task<CommandResult> Timers(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation) =>
        ListAsync(chain, arguments, "timers", (state, paging) => state.Machine.Timers(paging), cancellation);

    private static Task<CommandResult> Changes(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation) =>
        ListAsync(chain, arguments, "changes", (state, paging) => state.Machine.Changes(paging), cancellation);

    private static Task<CommandResult> Refusals(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation) =>
        ListAsync(chain, arguments, "refusals", (state, paging) => state.Refusals(arguments.Text(Caller), paging), cancellation);

    private static Task<CommandResult> Block(IInspectedChain chain, CommandArguments arguments, CancellationToken cancellation)
    {
        var height = long.TryParse(arguments.Operand, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? new Height(number)
            : throw CommandProblemException.Usage($"HEIGHT is '{arguments.Operand}'; allowed: a whole number from 1");
        return Task.FromResult(PageOf(height, chain.Commands(height, PagingOf(chain, arguments)), "commands"));
    }

    private static async Task<CommandResult> ListAsync(
        IInspectedChain chain, CommandArguments arguments, string what, Func<Inspector, Paging, Listing> view, CancellationToken cancellation)
    {
        var paging = PagingOf(chain, arguments);
        var (height, listing) = await chain.ReadAsync(state => view(state, paging), cancellation);
        return PageOf(height, listing, what);
    }

    private static Paging PagingOf(IInspectedChain chain, CommandArguments arguments) =>
        new(arguments.Number(Limit, DefaultLimit, 1, Paging.MaxLimit), arguments.Text(Cursor), chain.MaxItemBytes);

    private static CommandResult PageOf(Height height, Listing listing, string what)
    {
        var items = new JsonArray([.. listing.Items]);
        return new CommandResult
        {
            Shape = ResultShape.Page,
            Data = new JsonObject { ["height"] = height.Number, [PageText.Items] = items, ["next"] = listing.Next },
            Note = listing.Next is { } next ? $"for more {what}, repeat the command with {Cursor.Name} {next}"
                : items.Count == 0 ? $"no {what} at height {height.Number}"
                : null,
        };
    }

    private static JsonObject Describe(TableSize table) => new()
    {
        ["table"] = table.Name,
        ["rows"] = table.Rows,
        ["keyType"] = table.Key,
        ["rowType"] = table.Row,
        ["indexes"] = new JsonArray([.. table.Indexes.Select(index => JsonValue.Create(index))]),
    };
}
