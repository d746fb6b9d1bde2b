using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The operator's views of a <see cref="ReplicatedState"/>, and the refusals that it has produced. Nothing here is replicated. Only
/// <see cref="Commands"/> is thread-safe.
/// </summary>
internal sealed class Inspector
{
    private readonly RefusalLog _refusals = new();
    private readonly bool _hasAuthorities;

    public Inspector(IStateMachine machine, bool hasAuthorities)
    {
        _hasAuthorities = hasAuthorities;
        Machine = MachineViews.Of(machine);
        Machine.RanOwnCommand = NoteOwn;
    }

    public MachineViews Machine { get; }

    /// <summary>The owners' names in the latest known epoch.</summary>
    public Func<OwnerNames> Names { get; set; } = () => OwnerNames.None;

    /// <summary>Whether a built-in state machine has recently got a command that it could not decode.</summary>
    public bool HasMalformedCommands => _refusals.NewestFirst()
        .Any(refused => refused.Reason.Code is nameof(KeyValueStatus.BadCommand) or nameof(Events.EventStatus.Malformed));

    /// <summary>The quota of the state's epoch.</summary>
    public Func<long?> StorageQuota { get; init; } = () => null;

    /// <summary>Null unless a quota is in force.</summary>
    public StorageUsage? Usage() => StorageQuota() is { } quota && Machine.ChargedStore is { } store
        ? new StorageUsage(quota, store.Ledger?.Usage() ?? [])
        : null;

    /// <summary>Lists how much of the storage quota each member uses, largest first.</summary>
    public Listing Storage()
    {
        var (quota, members) = Usage() ?? throw new InspectionException(Machine.ChargedStore is null
            ? "a storage quota applies only to a TypedStateMachine, the key-value store and the event store"
            : "the chain has no storage quota: set one with hotstuff epoch draft --storage-quota BYTES");
        var names = Names();
        var items = members.OrderByDescending(member => member.Bytes).Select(member => new JsonObject
        {
            ["member"] = names.Of(member.Owner),
            ["owner"] = member.Owner,
            ["usedBytes"] = member.Bytes,
            ["quotaBytes"] = quota,
            ["percent"] = 100 * member.Bytes / quota,
        });
        return new Listing(items, Next: null);
    }

    /// <summary>Records a command if its result is a refusal.</summary>
    public void NoteResult(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        if (Machine.RefusalIn(result) is { } reason)
            Note("command", context, command, reason);
    }

    /// <summary>Records a command that lacked the rights.</summary>
    public void NoteDenial(in CommandContext context, ReadOnlySpan<byte> command, string denial) =>
        Note("command", context, command, RefusalReason.Denied(denial));

    /// <summary>Records a query that was denied or refused.</summary>
    public void NoteQuery(in CommandContext context, ReadOnlySpan<byte> query, RefusalReason reason) =>
        Note("query", context, query, reason);

    /// <summary>Lists refusals, newest first: those of one member, grant name, MEMBER/NAME or session, or all.</summary>
    public Listing Refusals(string? caller, Paging paging)
    {
        var (below, names) = (paging.Number ?? long.MaxValue, Names());
        return paging.Take(
            _refusals.NewestFirst().Where(refused => refused.Number < below && (caller is null || IsOf(caller, refused, names))),
            refused => refused.Command.Bytes.Length + (refused.Reason.Detail?.Length ?? 0) + (refused.User?.Length ?? 0),
            refused => Paging.CursorAt(refused.Number),
            refused => WithMember(Describe(refused), names));
    }

    /// <summary>Lists changes, newest first.</summary>
    public Listing Changes(Paging paging) => WithMembers(Machine.Changes(paging), Names());

    /// <inheritdoc cref="MachineViews.History"/>
    public Listing History(RowSelection rows, Paging paging) => WithMembers(Machine.History(rows, paging), Names());

    /// <inheritdoc cref="MachineViews.WatchHistory"/>
    public void WatchHistory(RowSelection rows, Action<JsonObject> changed) =>
        Machine.WatchHistory(rows, change => changed(WithMember(change, Names())));

    /// <summary>The name and arguments of a client's command.</summary>
    public (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command) =>
        _hasAuthorities && RightsCommand.Is(command) ? DecodeRights(RightsCommand.ContentOf(command)) : Machine.Decode(command);

    /// <summary>Lists the commands of a block, in order.</summary>
    public Listing Commands(Block block, Paging paging) => paging.Take(
        CommandsAfter(block, paging.Number ?? -1),
        command => command.Bytes.Length,
        command => Paging.CursorAt(command.Position),
        command => WithCommand(
            new JsonObject
            {
                ["position"] = command.Position,
                ["session"] = command.Session.ToHex(),
                ["client"] = command.Session.ToString(),
                ["sequence"] = command.Sequence,
            },
            Excerpt.Of(command.Bytes.Span, paging.MaxItemBytes),
            isEpochChange: command.Session == EpochChange.Client));

    private static bool IsOf(string caller, RefusedRequest refused, OwnerNames names)
    {
        var member = names.Of(refused.Authority);
        // Any authority can name a grant "beta/service", which must not pass for beta's.
        if (caller.Split('/', 2) is [var owner, var name] && names.IdOf(owner) is not null)
            return (owner == member || owner == refused.Authority) && name == refused.Caller;
        return caller == member || caller == refused.Authority || caller == refused.Caller
            || (refused.Session is { } session && (caller == session.ToHex() || caller == session.ToString()));
    }

    private static Listing WithMembers(Listing page, OwnerNames names) =>
        page with { Items = page.Items.Select(item => WithMember(item, names)) };

    private static JsonObject WithMember(JsonObject item, OwnerNames names)
    {
        if (item.IndexOf("caller") is >= 0 and var position)
            item.Insert(position, "member", names.Of((string?)item["authority"]));
        return item;
    }

    private static IEnumerable<OrderedCommand> CommandsAfter(Block block, long after)
    {
        var position = 0;
        foreach (var batch in block.Batches)
        {
            var sequence = batch.FirstSequence;
            foreach (var command in batch)
            {
                if (position > after)
                    yield return new OrderedCommand(position, batch.Client, sequence, command);
                position++;
                sequence++;
            }
        }
    }

    private static (string Name, JsonNode? Arguments) DecodeRights(ReadOnlySpan<byte> content) => content switch
    {
        [RightsCommand.Use, .. { Length: > BatchProof.SignatureSize } use]
            when ClientGrant.TryDecode(use[BatchProof.SignatureSize..].ToArray()) is { } grant => ("use-grant", new JsonObject
            {
                ["name"] = grant.Name,
                ["authority"] = grant.Owner,
                ["rights"] = grant.Rights.ToString(),
                ["scope"] = grant.Scope,
                ["expiry"] = Shown.Time(grant.Expiry),
            }),
        [RightsCommand.Revocation, .. var key] => ("revoke-key", new JsonObject { ["key"] = Convert.ToHexStringLower(key) }),
        _ => ("rights-command", Shown.Text(content)),
    };

    private void NoteOwn(OwnCommand own)
    {
        var (kind, context, command, result) = own;
        if (Machine.RefusalIn(result) is { } reason)
            _refusals.Add(new RefusedRequest(kind, context.Height, context.Time, Excerpt.Of(command, Excerpt.StartBytes), reason));
    }

    private void Note(string kind, in CommandContext context, ReadOnlySpan<byte> command, RefusalReason reason) =>
        _refusals.Add(new RefusedRequest(kind, context.Height, context.Time, Excerpt.Of(command, Excerpt.StartBytes), reason)
        {
            Session = context.Client,
            Authority = context.Grant?.Owner,
            Caller = context.Grant?.Name,
            User = Machine.UserOf(command),
        });

    private JsonObject Describe(RefusedRequest refused) => WithCommand(
        new JsonObject
        {
            ["time"] = Shown.Time(refused.Time),
            ["height"] = refused.Height.Number,
            ["kind"] = refused.Kind,
            ["caller"] = refused.Caller,
            ["user"] = refused.User,
            ["requestId"] = refused.Session is null ? null : Machine.RequestIdOf(refused.Command.Bytes),
            ["authority"] = refused.Authority,
            ["session"] = refused.Session?.ToHex(),
            ["client"] = refused.Session?.ToString(),
            ["outcome"] = refused.Reason.Outcome,
            ["code"] = refused.Reason.Code,
            ["detail"] = refused.Reason.Detail,
        },
        refused.Command,
        isEpochChange: false);

    private JsonObject WithCommand(JsonObject item, Excerpt command, bool isEpochChange)
    {
        var (name, arguments) = isEpochChange ? ("epoch-change", Shown.Json(command.Bytes)) : Decode(command.Bytes);
        item["name"] = name;
        item["command"] = arguments;
        return Shown.Marked(item, command);
    }

    private readonly record struct OrderedCommand(int Position, ClientId Session, long Sequence, ReadOnlyMemory<byte> Bytes);
}
