namespace HotStuff.Typed;

/// <summary>The behavior of the latest typed format, wherever an earlier one differs. OldChains has the overrides.</summary>
internal class FormatRules(MachineState state, StoredResponses responses)
{
    public StoredResponses Responses => responses;

    public virtual JsonText Text => JsonText.Utf8;

    public virtual int MaxOrderedReadBytes => QueryPath.MaxReadBytes;

    /// <summary>A new state has only the rows of Begin. With steps, its first commands could run by an earlier version's rules.</summary>
    public virtual bool StartsVersionInSteps => state.Context.BeginsVersionsInSteps && state.Clock.Version > 0;

    public virtual bool IsVersionStartAChange => state.Version > 1 || state.Tables.HasChanges;

    /// <summary>The table operations of a request, unless the rules have their own budget.</summary>
    public virtual long DefaultBudget => 100_000;

    public virtual bool HasInvariantCulture => true;

    public virtual bool HasIdsInTimeOrder => true;

    public virtual bool AllowsSecondWithin => false;

    /// <summary>See <see cref="IRowTracker"/>.</summary>
    public virtual bool TracksRows => true;

    /// <summary>See <see cref="StoredContract"/>.</summary>
    public virtual bool StoresContract => true;

    /// <summary>See <see cref="PageCursors"/>.</summary>
    public virtual bool EncryptsCursors => true;

    /// <summary>See <see cref="FailedTimers"/>.</summary>
    public virtual bool RetriesTimers => true;

    /// <summary>Whether only an override of <c>ScopeAllows</c> opens a scope, and none of <c>WhyDenied</c>.</summary>
    public virtual bool NeedsScopeRule => true;

    /// <summary>See <see cref="BlockRoom"/>. A chain in memory has no host that would add the further blocks.</summary>
    public virtual bool BoundsBlocks => state.Context.BeginsVersionsInSteps;

    /// <summary>See <see cref="RowParts"/>.</summary>
    public virtual bool KeepsLargeChanges => true;

    /// <summary>The rows within a change, or within one of its parts unless that has a single row: 1 MiB.</summary>
    public virtual int MaxChangeRowBytes => state.StepBytes / 4;

    /// <summary>The keys and rows of a <see cref="TablePage{TItem}"/> with several items.</summary>
    public virtual long MaxPageBytes => 4 * 1024 * 1024;

    /// <summary>A page with such a row, its key and its cursor still fits into the result of a read.</summary>
    public virtual int MaxRowBytes => 8_000_000;

    protected MachineState State => state;

    /// <summary>A block's changes beyond this size are a burst. A full block has about twice as much.</summary>
    protected virtual long UsualBlockBytes => 4 * 1024 * 1024;

    public virtual JsonRules JsonIn(int version) => new(version);

    /// <summary>The verdict on requests for which nothing checks scopes. The text is part of stored responses.</summary>
    public virtual string? WhyScopeIsDenied(ClientGrant grant) => grant.Scope.Length == 0
        ? null
        : $"{grant.Name} has the scope \"{grant.Scope}\", and this request needs a grant without one";

    /// <summary>Checks the JSON of a client's request that has been deserialized.</summary>
    public virtual string? WhyIncomplete(ReadOnlySpan<byte> json, Handler handler) =>
        Completeness.Problem(json, handler.JsonIn(state.JsonRules).Request);

    /// <exception cref="InvalidOperationException">The row or timer would not be read back the same.</exception>
    public virtual void CheckWrite(object? value, ReadOnlySpan<byte> json, StoredType type, bool hasInvalidText)
    {
        if (RoundTrip.Problem(value, json, type, hasInvalidText) is { } problem)
            throw new InvalidOperationException($"{problem}.");
    }

    public virtual void CheckKey(string table, ReadOnlySpan<byte> key)
    {
        if (key.Length > IStateStore.MaxKeyBytes)
            throw new CallerMistakeException($"a key of the table {table} is too long: table name and key may have 1,000 bytes together");
    }

    public virtual bool BlamesCallerFor(ArgumentException exception) => exception is CallerMistakeException or NullBoundException;

    public virtual byte[] Refused(string code, string? detail) =>
        Envelope.Answer(AnswerKind.Refused, detail is null ? code : $"{code}\n{detail}");

    /// <summary>The list of the rows that a version cannot read or index; null if there is no such list.</summary>
    public virtual UnmigratedRows? SkippedRowsOf(int version) => new UnmigratedRows(state.Tables, version);

    public virtual byte[] EncodeChange(ChangeEncoding encoding, ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer) =>
        encoding.Encode(state, cause, state.Caller is { } grant ? EncodeCaller(grant) : [], call, answer);

    public virtual void MakeRoomInFeed(ReadOnlySpan<byte> change, ChangeCause cause) =>
        Journal.CountBurst(ref state.Clock, change, cause, UsualBlockBytes);

    protected virtual byte[] EncodeCaller(ClientGrant grant) =>
        ChangeEncoding.EncodeCaller(grant, withOwnerName: grant.OwnerName != grant.Owner);
}
