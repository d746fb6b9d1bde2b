using System.Text.Json.Nodes;

namespace HotStuff.StateMachine;

/// <summary>A state machine that has views of its own.</summary>
internal interface IInspectedMachine
{
    MachineViews Views { get; }
}

/// <summary>
/// What an operator can see of one kind of state machine. This class is for a state machine whose state and commands are opaque.
/// </summary>
/// <remarks>
/// The listings run on the executor's thread, so they copy at most one page, and call no code of the application. Any thread may call
/// <see cref="Decode"/>.
/// </remarks>
internal class MachineViews(IStateMachine machine)
{
    /// <summary>Called for each command that the state machine runs by itself, before the client's command that triggers it.</summary>
    public Action<OwnCommand>? RanOwnCommand { get; set; }

    /// <summary>The request that is running. A state machine marks its own commands here.</summary>
    public RunningRequest Running { get; set; } = RunningRequest.InMemory();

    /// <summary>Whether the last command was a retry that got the response of an earlier execution. The result does not show it.</summary>
    public virtual bool WasRepeated => false;

    /// <summary>The number in the change feed of the change that the last command made, if any.</summary>
    public virtual long? ChangeMade => null;

    /// <summary>The names of the tables that the application declares. It reads no state.</summary>
    public virtual IEnumerable<string> DeclaredTables => [];

    /// <summary>The fields that other packages provide, such as the table of private values.</summary>
    public virtual IEnumerable<object> Parts => [];

    /// <summary>Whether this state machine has written the current state; null if it can never tell.</summary>
    public virtual StateOrigin? Origin => null;

    /// <summary>The entries, if the state machine enforces the storage quota.</summary>
    public EntryStore? ChargedStore =>
        machine is KeyValueStore or EventStore or IInspectedMachine ? (machine as IStoredMachine)?.Store : null;

    public static MachineViews Of(IStateMachine machine) => machine switch
    {
        IInspectedMachine inspected => inspected.Views,
        KeyValueStore store => new KeyValueViews(store),
        EventStore store => new Events.EventViews(store),
        IStoredMachine stored => new EntryViews(machine, stored.Store),
        _ => new MachineViews(machine),
    };

    public virtual IReadOnlyList<TableSize> Tables() => throw Lacks("tables", "a TypedStateMachine or a StoredStateMachine");

    public virtual Listing Rows(RowSelection rows, Paging paging) => throw Lacks("tables", "a TypedStateMachine or a StoredStateMachine");

    public virtual Listing Timers(Paging paging) => throw Lacks("timers", "a TypedStateMachine");

    public virtual Listing Unmigrated(Paging paging) => throw Lacks("migrations", "a TypedStateMachine");

    public virtual Listing Changes(Paging paging) => throw Lacks("changes", "a TypedStateMachine");

    /// <summary>The changes of some rows in one slice of the feed, whatever the limit. <see cref="RowHistoryPage"/> joins slices.</summary>
    public virtual Listing History(RowSelection rows, Paging paging) => throw Lacks("changes", "a TypedStateMachine");

    /// <summary>Reports each later change of some rows while it is executed.</summary>
    public virtual void WatchHistory(RowSelection rows, Action<JsonObject> changed) => throw Lacks("changes", "a TypedStateMachine");

    /// <summary>The rows of a change; null if the feed lacks them.</summary>
    public virtual JsonArray? RowsOfChange(long number) => null;

    /// <summary>The shares of an epoch's members in the stored responses of a typed service.</summary>
    public virtual IReadOnlyList<ResponseShare> ResponseShares(Consensus.ProtocolLimits chain) => [];

    /// <summary>The name and arguments of an untrusted command or query, which may be truncated.</summary>
    public virtual (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command) => (null, Shown.Text(command));

    /// <summary>Splits an untrusted command or query. It is called for every request, so it must be quick.</summary>
    public virtual RequestText TextOf(ReadOnlySpan<byte> request) => new(name: [], request);

    public virtual bool IsOfChangeFeed(ReadOnlySpan<byte> query) => false;

    /// <summary>The response that tells a client why its read has failed; null if there is no such response.</summary>
    public virtual byte[]? FailureOf(ReadOnlySpan<byte> read, string reason) => null;

    /// <summary>A command that changes the state exactly as any <see cref="IStoredMachine.IsRead"/> does, but runs no query.</summary>
    public virtual ReadOnlySpan<byte> EmptyRead => [];

    /// <summary>The identifier that all retries of a command share, if it has one.</summary>
    public virtual string? RequestIdOf(ReadOnlySpan<byte> command) => null;

    /// <summary>The end user whom an untrusted command or query names, if any.</summary>
    public virtual string? UserOf(ReadOnlySpan<byte> request) => null;

    /// <summary>The refusal that a result reports, or null. It is called for every result, so it must be quick.</summary>
    public virtual RefusalReason? RefusalIn(ReadOnlySpan<byte> result) => null;

    protected static InspectionException NoTable(string name, IEnumerable<string> tables) =>
        InspectionException.Usage($"the table is '{name}'; allowed: {string.Join(", ", tables.DefaultIfEmpty("none"))}");

    protected static InspectionException NoIndex(RowSelection rows, IEnumerable<string> indexes) => InspectionException.Usage(
        $"the index is '{rows.Index}'; allowed in the table {rows.Table}: {string.Join(", ", indexes.DefaultIfEmpty("none"))}");

    private InspectionException Lacks(string view, string kinds) =>
        new($"{machine.GetType().Name} has no {view} that can be inspected: that needs {kinds}");
}

/// <summary>What a state shows of the state machine that wrote it.</summary>
internal enum StateOrigin
{
    Uncertain,
    Own,

    /// <summary>No commands could have led this state machine to the state, so no client can cause this verdict.</summary>
    Foreign,
}

/// <summary>A command that no client has sent. Its kind is <c>timer</c>, or <c>version</c> for the start of a version.</summary>
internal readonly record struct OwnCommand(string Kind, CommandContext Context, byte[] Command, byte[] Result);

/// <summary>A table and its size.</summary>
/// <param name="Name">The table's name.</param>
/// <param name="Rows">The number of rows; null if counting them would take a scan.</param>
/// <param name="Key">The type of its keys.</param>
/// <param name="Row">The type of its rows.</param>
/// <param name="Indexes">The names of its indexes.</param>
internal sealed record TableSize(string Name, long? Rows, string Key, string Row, IReadOnlyList<string> Indexes);

/// <summary>Selects rows of a table. Keys are as an operator types them.</summary>
internal sealed record RowSelection(string Table)
{
    /// <summary>The index whose keys select and order the rows; null for the table's own keys.</summary>
    public string? Index { get; init; }

    /// <summary>One key, or the first parts of a composite key.</summary>
    public string? Key { get; init; }

    /// <summary>The lowest key, inclusive.</summary>
    public string? From { get; init; }

    /// <summary>The upper bound, exclusive.</summary>
    public string? Before { get; init; }

    public bool IsDescending { get; init; }

    /// <summary>Narrows a table's range. <paramref name="endOf"/> gives the upper bound of the keys that match a key.</summary>
    public ListedRange Within(ListedRange table, Func<string, byte[]> parse, Func<byte[], byte[]> endOf)
    {
        var range = table.From(From is null ? null : parse(From)).Before(Before is null ? null : parse(Before));
        if (Key is not null && parse(Key) is var key)
            range = range.From(key).Before(endOf(key));
        return range with { IsDescending = IsDescending };
    }
}
