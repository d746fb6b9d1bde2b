using System.Buffers;

namespace HotStuff.Typed;

/// <summary>Answers queries: from the current state, in place of an ordered read, or in a block.</summary>
internal sealed class QueryPath(IServiceRules rules, MachineState state, HandlerRunner handlers, FeedPages feed, RowPages rows)
{
    /// <summary>Leaves room for the framing of a result.</summary>
    public const int MaxReadBytes = ClientTable.MaxLongBytes - 1024;

    public void Answer(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        var request = Envelope.Read(query);
        state.BeginRead(TypedFormats.CallerOf(context, request.Kind), context.EpochOwners);
        state.UsersHaveMembers = context.UsersHaveMembers;
        // A chain that begins at a later version never answers by earlier rules. The client orders the query, which begins the version.
        var isTooEarly = request.Kind == RequestKind.Query && state.Version < context.FirstVersion;
        if (OwnersQuery.Is(query))
            result.Write(OwnersQuery.Answer(state.Owners));
        else if (state.IsMigrating || isTooEarly)
            result.Write([(byte)AnswerKind.Migrating]);
        else if (request.Kind == RequestKind.Changes && RowsRequest.Is(request.Body))
            ListRows(context, RowsRequest.Read(request.Body), result);
        else if (request.Kind == RequestKind.Changes && PartRequest.Is(request.Body))
            feed.Write(PartRequest.Read(request.Body), result);
        else if (request.Kind == RequestKind.Changes)
            feed.Write(PageRequest.Read(request.Body), result);
        else
            result.Write(request.Kind == RequestKind.Query ? Run(request.Body) : [(byte)AnswerKind.NotUnderstood]);
    }

    /// <inheritdoc cref="ITimedMachine.TryRead"/>
    public bool TryRead(in CommandContext next, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        state.BeginRead(next.Grant, next.Grant?.EpochOwners, next.Time);
        state.UsersHaveMembers = next.UsersHaveMembers;
        if (OwnersQuery.Is(query))
        {
            result.Write(OwnersQuery.Answer(state.Owners));
            return true;
        }

        var needsBlock = state.IsBusy
            || state.Clock.NextTimer <= next.Time?.ToUnixTimeMilliseconds()
            || state.VersionBegun < next.Version
            || state.Clock.Format < next.TypedFormat;
        if (needsBlock || Envelope.Read(query) is not { Kind: RequestKind.Query } request)
            return false;
        var answer = Run(request.Body);
        result.Write(answer);
        return !state.HasReadNow && answer.Length <= MaxReadBytes;
    }

    /// <inheritdoc cref="ITimedMachine.AwaitsTimer"/>
    public bool AwaitsTimer(ReadOnlySpan<byte> query, DateTimeOffset time) =>
        state.Due.NextTimer <= time.ToUnixTimeMilliseconds() && query is [(byte)RequestKind.Query, ..] && !OwnersQuery.Is(query);

    /// <summary>Runs a query of a block. Its response has the number of the last change after the kind byte.</summary>
    public byte[] RunOrdered(ReadOnlySpan<byte> call)
    {
        var answer = Run(call);
        if (answer[0] != (byte)AnswerKind.Answer)
            return answer;
        if (answer.Length <= state.Format.MaxOrderedReadBytes)
            return [answer[0], .. OwnKeys.BytesOf(state.Clock.LastChange), .. answer.AsSpan(1)];
        var problem = FormattableString.Invariant($"its result has {answer.Length} bytes, and the limit of ReadAsync is {MaxReadBytes}");
        return Envelope.Answer(AnswerKind.Failed, problem);
    }

    /// <summary>Asks the rules about a query that is not in a block.</summary>
    public string? WhyDenied(ClientGrant grant, in Envelope query)
    {
        state.BeginRead(grant, grant.EpochOwners);
        // The rules must not see half-migrated tables, and the query gets no data anyway.
        if (state.IsMigrating)
            return null;
        var request = query.Kind == RequestKind.Changes ? new ReadChanges()
            : query.Kind == RequestKind.Query ? handlers.TryParse(query.Body, isQuery: true)?.Record
            : null;
        if (request is null)
            return null;
        var name = request is ReadChanges ? RequestLabels.ChangesName : request.GetType().Name;
        using var scope = new TableScope(state, isCommand: false);
        try
        {
            return state.Budget.Run(name, () => rules.WhyDenied(grant, request)) ?? (request is ReadChanges ? WhyNoFeed(grant) : null);
        }
        catch (RuleRefusal refusal)
        {
            return refusal.Message;
        }
    }

    private string? WhyNoFeed(ClientGrant grant) => feed.FilterFor(grant) switch
    {
        null when grant.Scope.Length > 0 => $"changes show more than the scope \"{grant.Scope}\" of {grant.Name}",
        var filter when filter == ChangeFilter.Missing =>
            "the rules restrict what a client may read, so they must override ChangeFilterFor to show it changes or copies",
        _ => null,
    };

    private void ListRows(in QueryContext context, RowsRequest request, IBufferWriter<byte> result)
    {
        if (!TypedFormats.HasRowsInFeed(context))
            result.Write(Envelope.Answer(AnswerKind.Failed, "the changes of typed format 1 have no rows: raise the chain's typed format"));
        // A filter may rely on hiding whole changes, so its test of rows does not say who may see a row.
        else if (state.Caller is { } grant && feed.FiltersFor(grant))
            result.Write(Envelope.Answer(AnswerKind.Denied, "listing rows needs a grant for which ChangeFilterFor returns null"));
        else
            rows.Write(request, result);
    }

    private byte[] Run(ReadOnlySpan<byte> call) =>
        state.IsBusy ? [(byte)AnswerKind.Migrating] : handlers.Run(call, handlers.TryParse(call, isQuery: true), ChangeCause.Client);
}
