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

    /// <summary>Lists refusals, newest first: those of one grant name or session, or all.</summary>
    public Listing Refusals(string? caller, Paging paging)
    {
        var below = paging.Number ?? long.MaxValue;
        return paging.Take(
            _refusals.NewestFirst().Where(refused => refused.Number < below
                && (caller is null || caller == refused.Caller || caller == refused.Session?.ToString())),
            refused => refused.Command.Bytes.Length + (refused.Reason.Detail?.Length ?? 0),
            refused => Paging.CursorAt(refused.Number),
            Describe);
    }

    /// <summary>The name and arguments of a client's command.</summary>
    public (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command) =>
        _hasAuthorities && RightsCommand.Is(command) ? DecodeRights(RightsCommand.ContentOf(command)) : Machine.Decode(command);

    /// <summary>Lists the commands of a block, in order.</summary>
    public Listing Commands(Block block, Paging paging) => paging.Take(
        CommandsAfter(block, paging.Number ?? -1),
        command => command.Bytes.Length,
        command => Paging.CursorAt(command.Position),
        command => WithCommand(
            new JsonObject { ["position"] = command.Position, ["session"] = command.Session.ToString(), ["sequence"] = command.Sequence },
            Excerpt.Of(command.Bytes.Span, paging.MaxItemBytes),
            isEpochChange: command.Session == EpochChange.Client));

    private static IEnumerable<OrderedCommand> CommandsAfter(Block block, long after)
    {
        var position = 0;
        foreach (var segment in block.Segments)
        {
            var sequence = segment.FirstSequence;
            foreach (var command in segment)
            {
                if (position > after)
                    yield return new OrderedCommand(position, segment.Client, sequence, command);
                position++;
                sequence++;
            }
        }
    }

    private static (string Name, JsonNode? Arguments) DecodeRights(ReadOnlySpan<byte> content) => content switch
    {
        [RightsCommand.Use, .. { Length: > SegmentProof.SignatureSize } use]
            when ClientGrant.TryDecode(use[SegmentProof.SignatureSize..].ToArray()) is { } grant => ("use-grant", new JsonObject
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
        });

    private JsonObject Describe(RefusedRequest refused) => WithCommand(
        new JsonObject
        {
            ["time"] = Shown.Time(refused.Time),
            ["height"] = refused.Height.Number,
            ["kind"] = refused.Kind,
            ["caller"] = refused.Caller,
            ["authority"] = refused.Authority,
            ["session"] = refused.Session?.ToString(),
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
