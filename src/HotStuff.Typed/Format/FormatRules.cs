namespace HotStuff.Typed;

/// <summary>The behavior of the latest typed format, wherever an earlier one differs. The classes in Compat override it.</summary>
internal class FormatRules(MachineState state, StoredResponses responses)
{
    public StoredResponses Responses => responses;

    public virtual JsonText Text => JsonText.Utf8;

    public virtual int MaxOrderedReadBytes => QueryPath.MaxReadBytes;

    /// <summary>A new state has only the rows of Begin. With steps, its first commands could run by an earlier version's rules.</summary>
    public virtual bool StartsVersionInSteps => state.Context.BeginsVersionsInSteps && state.Clock.Version > 0;

    public virtual bool IsVersionStartAChange => state.Version > 1 || state.Tables.HasChanges;

    protected MachineState State => state;

    public virtual JsonRules JsonIn(int version) => new(version, FillsLists: true);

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

    public virtual void MakeRoomInFeed(ReadOnlySpan<byte> change, ChangeCause cause) => Journal.CountBurst(ref state.Clock, change, cause);

    protected virtual byte[] EncodeCaller(ClientGrant grant) =>
        ChangeEncoding.EncodeCaller(grant, withOwnerName: grant.OwnerName != grant.Owner);
}
