using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace HotStuff.Typed;

/// <summary>Shows a typed service to its operator. It reads the stored JSON, so it runs none of the service's handlers.</summary>
internal sealed class TypedViews(TypedStateMachine machine, EntryStore store) : MachineViews(machine)
{
    private static readonly long MaxTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public override bool WasRepeated => machine.State.LastRun.WasRepeated;

    public override long? ChangeMade => machine.State.LastRun.Change;

    public override IEnumerable<string> DeclaredTables => AllTables.Select(table => table.Name);

    public override IEnumerable<object> Parts => machine.Declarations.Parts.Select(declared => declared.Part);

    // A table keeps its count once it has had a row. Only the keys of tables start with another byte than 0.
    public override StateOrigin? Origin => AllTables.Any(table => store.Entries.TryGet(table.CountKey, out _)) ? StateOrigin.Own
        : EntryViews.HasKeyFrom(store.Entries, [1]) ? StateOrigin.Foreign
        : StateOrigin.Uncertain;

    private IEnumerable<ITable> AllTables => machine.Declarations.Tables.Select(declared => declared.Table);

    public override IReadOnlyList<TableSize> Tables() =>
    [
        .. AllTables.OrderBy(table => table.Name, StringComparer.Ordinal).Select(table => new TableSize(
            table.Name,
            store.Entries.TryGet(table.CountKey, out var count) ? BinaryPrimitives.ReadInt64BigEndian(count) : 0,
            table.KeyFormat.Name,
            RecordTypes.NameOf(table.GetType().GenericTypeArguments[1]),
            [.. table.Indexes.Select(index => NameOf(index.Declaration, Clock.Read(store)))])),
    ];

    public override Listing Rows(RowSelection rows, Paging paging)
    {
        var table = TableOf(rows);
        if (rows.Index is not null)
            return RowsByIndex(table, rows, paging);
        return RangeOf(rows, table.Prefix, table.KeyFormat, $"table {table.Name}")
            .List(store.Entries, paging, (key, row) => WithRow([], table, key.AsSpan(table.Prefix.Length), row));
    }

    public override IReadOnlyList<ResponseShare> ResponseShares(Consensus.ProtocolLimits chain)
    {
        var (clock, quota) = (Clock.Read(store), new ResponseQuota(store));
        var limits = new ResponseLimits(machine.MaxStoredResponseBytesIn(Math.Max(1, clock.Version)), chain.ResponseQuota);
        var owners = chain.Authorities?.Keys.Select(chain.Owners.IdOf).Distinct(StringComparer.Ordinal) ?? [ResponseShare.Everybody];
        var pools = machine.State.FormatRulesOf(chain.TypedFormat).Responses.Pools;
        return [.. owners.SelectMany(_ => pools, ShareOf)];

        ResponseShare ShareOf(string owner, ResponsePool pool)
        {
            var (used, limit) = quota.ShareOf(pool, chain.Authorities is null ? [] : Convert.FromHexString(owner), limits, clock);
            var commands = pool switch
            {
                ResponsePool.Writing => ResponseShare.WithId,
                ResponsePool.Unnamed => ResponseShare.WithoutId,
                _ => ResponseShare.WithoutEffect,
            };
            return new ResponseShare(owner, commands, used, limit);
        }
    }

    public override Listing Timers(Paging paging)
    {
        // Starting at the next timer skips the tombstones of those that have run. A cursor may point to one of them.
        var all = ListedRange.StartingWith([0, (byte)OwnEntry.Timer]);
        var pending = paging.Cursor is null ? all.From(OwnKeys.Of(OwnEntry.Timer, Clock.Read(store).NextTimer)) : all;
        return pending.List(store.Entries, paging, DescribeTimer);
    }

    public override Listing Unmigrated(Paging paging) =>
        ListedRange.StartingWith([0, (byte)OwnEntry.UnmigratedRow]).List(store.Entries, paging, (entry, key) =>
        {
            var table = AllTables.FirstOrDefault(table => key.Bytes.AsSpan().StartsWith(table.Prefix));
            return new JsonObject
            {
                ["version"] = OwnKeys.NumberOf(entry),
                ["failed"] = UnmigratedRows.StepIn(entry),
                ["table"] = table?.Name,
                ["key"] = table is null ? null : KeyOf(table.KeyFormat, key.Bytes.AsSpan(table.Prefix.Length)),
            };
        });

    public override Listing Changes(Paging paging)
    {
        var all = ListedRange.StartingWith([0, (byte)OwnEntry.Change]) with { IsDescending = true };
        return all.From(OwnKeys.Of(OwnEntry.Change, Clock.Read(store).LastDropped)).List(store.Entries, paging, DescribeChange);
    }

    public override Listing History(RowSelection rows, Paging paging)
    {
        var (changes, next) = HistoryOf(rows).SearchFeed(below: paging.Number ?? long.MaxValue);
        return new Listing(changes.Select(Describe), next is { } number ? Paging.CursorAt(number) : null);
    }

    public override void WatchHistory(RowSelection rows, Action<JsonObject> changed)
    {
        var history = HistoryOf(rows);
        machine.Changes.Committing = (number, cause, call, answer) =>
        {
            if (history.FindPending(number, cause, call, answer) is { } change)
                changed(Describe(change));
        };
    }

    public override JsonArray? RowsOfChange(long number) =>
        Journal.Find(store, number)?.Rows is { } rows ? new JsonArray([.. rows.Select(DescribeRow)]) : null;

    public override (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command) => Envelope.Read(command) switch
    {
        { Kind: RequestKind.Tick } => ("timer-tick", null),
        { Kind: RequestKind.Changes } => (nameof(ReadChanges), null),
        { Kind: RequestKind.Invalid } => base.Decode(command),
        var request => (Shown.Text(Envelope.NameOf(request.Body)), Shown.Json(Envelope.JsonOf(request.Body))),
    };

    public override ReadOnlySpan<byte> EmptyRead => [(byte)RequestKind.Tick];

    // Reading the whole envelope would cost more than the mark.
    public override RequestText TextOf(ReadOnlySpan<byte> request)
    {
        var start = request is [(byte)RequestKind.Query, ..] ? 1 : Envelope.CommandBytes;
        // A subscriber's retries ask for different blocks.
        if (IsOfChangeFeed(request))
            return new("ReadChanges"u8, []);
        if (request.Length <= start || !Envelope.IsCall(request[start..]))
            return new(name: [], request);
        return new(Envelope.NameOf(request[start..]), Envelope.JsonOf(request[start..]));
    }

    public override bool IsOfChangeFeed(ReadOnlySpan<byte> query) => query is [(byte)RequestKind.Changes, ..];

    public override byte[]? FailureOf(ReadOnlySpan<byte> read, string reason) =>
        IsOfChangeFeed(read) ? null : Envelope.Answer(AnswerKind.Failed, reason);

    public override string? RequestIdOf(ReadOnlySpan<byte> command) =>
        Envelope.Read(command) is { IsCommand: true } request ? Convert.ToHexStringLower(request.Id) : null;

    public override string? UserOf(ReadOnlySpan<byte> request) =>
        Envelope.Read(request) is { Kind: RequestKind.Command or RequestKind.NamedCommand or RequestKind.Query } read
        && machine.Declarations.Find(Envelope.NameOf(read.Body), isQuery: !read.IsCommand, TypedJson.Latest) is { } handler
            ? TypedRefusals.UserIn(Envelope.JsonOf(read.Body), handler.Request)
            : null;

    public override RefusalReason? RefusalIn(ReadOnlySpan<byte> result) =>
        TypedRefusals.In(result, WasRepeated ? null : machine.Failures.OfLastRequest);

    /// <summary>Reports a timer or the start of a version. No client receives its response.</summary>
    public void ReportOwn(ChangeCause cause, in CommandContext context, byte[] call, byte[] answer) => RanOwnCommand?.Invoke(new OwnCommand(
        KindOf(cause), context, Envelope.Command(RequestKind.Command, new byte[Envelope.IdBytes], deadline: 0, call), answer));

    private static string NameOf(IndexDeclaration index, in Clock clock) =>
        clock.Phase == VersionPhase.Indexing && index.Since == clock.Version + 1 ? $"{index.Name} (building)" : index.Name;

    private static string KindOf(ChangeCause cause) => cause switch
    {
        ChangeCause.VersionStart => "version",
        ChangeCause.Timer => "timer",
        _ => "command",
    };

    private ITable TableOf(RowSelection rows) =>
        AllTables.FirstOrDefault(table => table.Name == rows.Table) ?? throw NoTable(rows.Table, DeclaredTables);

    private RowHistory HistoryOf(RowSelection rows)
    {
        var table = TableOf(rows);
        return new RowHistory(machine.State, table, ParseKey(table.Prefix, table.KeyFormat, $"table {table.Name}", rows.Key!));
    }

    private Listing RowsByIndex(ITable table, RowSelection rows, Paging paging)
    {
        var index = table.Indexes.FirstOrDefault(index => index.Declaration.Name == rows.Index)
            ?? throw NoIndex(rows, table.Indexes.Select(index => index.Declaration.Name));
        if (index.Declaration.Since > Math.Max(1, Clock.Read(store).Version))
            throw new InspectionException($"the index {rows.Index} is incomplete until version {index.Declaration.Since} is active");
        var range = RangeOf(rows, index.Prefix, index.KeyFormat, $"index {rows.Index}") with
        {
            Target = entry => [.. table.Prefix, .. index.RowKeyOf(entry)],
        };
        return range.List(store.Entries, paging, (entry, row) =>
            WithRow(new() { ["indexKey"] = KeyOf(index.KeyFormat, entry.AsSpan(index.Prefix.Length)) }, table, index.RowKeyOf(entry), row));
    }

    private static JsonObject WithRow(JsonObject item, ITable table, ReadOnlySpan<byte> key, Excerpt row)
    {
        item["key"] = KeyOf(table.KeyFormat, key);
        item["row"] = RowOf(table, row.Bytes);
        return Shown.Marked(item, row);
    }

    // Keys are prefix-free, so a whole key matches only itself, and the first parts of a key match all keys that have them.
    private ListedRange RangeOf(RowSelection rows, byte[] prefix, KeyFormat format, string place) =>
        rows.Within(ListedRange.StartingWith(prefix), text => ParseKey(prefix, format, place, text), key => KeyValueCommand.EndOf(key));

    private byte[] ParseKey(byte[] prefix, KeyFormat format, string place, string text)
    {
        var key = TryEncode(bytes => format.Parse(text, bytes));
        // A string key may itself look like JSON, so one that exists takes precedence.
        if (text is ['{' or '"', ..] && IsJson(text) && (key is null || !ListedRange.StartingWith(key).HasAny(store.Entries)))
            key = TryEncode(bytes => format.ParseJson(JsonElement.Parse(text), bytes));
        return key ?? throw InspectionException.Usage($"the key is '{text}'; allowed in the {place}: {format.Name}");

        bool IsJson(string given) => TryEncode(_ => JsonElement.Parse(given)) is not null;

        byte[]? TryEncode(Action<IBufferWriter<byte>> parse)
        {
            var bytes = new ArrayBufferWriter<byte>();
            try
            {
                parse(bytes);
                return [.. prefix, .. bytes.WrittenSpan];
            }
            catch (Exception exception) when (exception is FormatException or OverflowException or ArgumentException or JsonException
                or InvalidOperationException)
            {
                return null;
            }
        }
    }

    private static JsonNode? KeyOf(KeyFormat format, ReadOnlySpan<byte> key)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json))
            format.WriteJson(ref key, writer);
        return JsonNode.Parse(json.WrittenSpan);
    }

    private static JsonNode? RowOf(ITable? table, ReadOnlySpan<byte> json) =>
        table is null ? Shown.Json(json) : OmittedMembers.AddTo(Shown.Json(json), table.GetType().GenericTypeArguments[1]);

    private static JsonObject DescribeTimer(byte[] key, Excerpt call) => Shown.Marked(
        new JsonObject
        {
            ["due"] = Shown.Time(DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(MaxTime, OwnKeys.NumberOf(key)))),
            ["number"] = TimerQueue.NumberOf(key),
            ["name"] = Encoding.UTF8.GetString(Envelope.NameOf(call.Bytes)),
            ["command"] = Shown.Json(Envelope.JsonOf(call.Bytes)),
        },
        call);

    private JsonObject DescribeChange(byte[] key, Excerpt stored)
    {
        var number = OwnKeys.NumberOf(key);
        if (stored.IsTruncated || ChangeEncoding.TryRead(number, stored.Bytes) is not { } change)
            return Shown.Marked(new JsonObject { ["number"] = number, ["height"] = ChangeEncoding.HeightOf(stored.Bytes) }, stored);

        // The rows in parts are more than an item may have.
        return Shown.Marked(Describe(change), stored with { FullLength = int.CreateSaturating(stored.FullLength + change.Parts.Bytes) });
    }

    private JsonObject Describe(Change change) => new()
    {
        ["number"] = change.Number > 0 ? change.Number : null,
        ["height"] = change.Height.Number,
        ["time"] = Shown.Time(change.Time),
        ["kind"] = KindOf(change.Cause),
        ["caller"] = change.Caller?.Name,
        ["authority"] = change.Caller?.Authority,
        ["name"] = change.Name,
        ["command"] = Shown.Json(change.Command.Span),
        ["response"] = Shown.Json(change.Answer.Span),
        ["rows"] = change.Rows is { } rows ? new JsonArray([.. rows.Select(DescribeRow)]) : null,
    };

    private JsonObject DescribeRow(RowChange row) => new()
    {
        ["table"] = row.Table,
        ["key"] = Shown.Json(row.Key.Span),
        ["row"] = row.IsRemoved ? null : RowOf(AllTables.FirstOrDefault(table => table.Name == row.Table), row.Row.Span),
    };
}
