namespace HotStuff.Typed;

/// <summary>Stores the responses of recent commands by request id, so that a retried command runs only once.</summary>
internal class StoredResponses
{
    /// <summary>For this many milliseconds after the deadline, a client can still learn for certain whether its command ran.</summary>
    public const long Grace = 60_000;

    /// <summary>The most milliseconds by which a deadline may lie ahead.</summary>
    public const long Day = 24 * 60 * 60_000;

    /// <summary>
    /// After an idle period, many responses expire at once. Each command removes at most this many of a kind, so that no command is delayed
    /// for long. It adds at most one, so the removal keeps up at any rate.
    /// </summary>
    public const int MaxForgotten = 16;

    /// <summary>The approximate memory overhead of an entry.</summary>
    public const int EntryBytes = 64;

    private readonly IServiceRules _rules;
    private readonly ResponseQuota _quota;
    private readonly NamedResponses _named;

    public StoredResponses(MachineState state, IServiceRules rules)
    {
        _rules = rules;
        _quota = new ResponseQuota(state.Store);
        _named = new NamedResponses(state.Store, _quota, state.Retention);
        State = state;
        Unnamed = new UnnamedResponses(state.Store, _quota);
        Legacy = new LegacyResponses(state, _quota, _named);
    }

    public virtual IReadOnlyList<ResponsePool> Pools => [ResponsePool.Writing, ResponsePool.Other, ResponsePool.Unnamed];

    protected MachineState State { get; }

    protected UnnamedResponses Unnamed { get; }

    protected LegacyResponses Legacy { get; }

    /// <summary>The response after a stored fingerprint, or <see cref="AnswerKind.RequestReused"/> if it is another command's.</summary>
    public static byte[] AnswerIn(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> fingerprint) =>
        stored.StartsWith(fingerprint) ? stored[fingerprint.Length..].ToArray() : [(byte)AnswerKind.RequestReused];

    public virtual IdentifiedCommand Identify(Envelope command, ParsedRequest? request)
    {
        var requester = Requester.Of(State.Context);
        // Retries of one call have the same bytes. Only a caller that names its request can send it in another form.
        var fingerprint = command.Kind == RequestKind.NamedCommand
            ? MeaningOf(command.Body.ToArray(), request?.Handler)
            : UnnamedResponses.FingerprintOf(command, requester);
        return new IdentifiedCommand(command, request?.Record, requester, fingerprint);
    }

    public virtual byte[]? Find(in IdentifiedCommand command) =>
        (command.IsNamed ? _named.Find(IdOf(command), command.Fingerprint) : Unnamed.Find(command)) ?? Legacy.Find(command);

    /// <summary>The response for a command whose deadline does not let it run; null if it may run.</summary>
    public virtual byte[]? CheckDeadline(in Envelope command)
    {
        var now = State.Clock.Time;
        AnswerKind? kind = command.Deadline < now - Grace || command.Deadline > now + Day ? AnswerKind.OutOfTime
            : command.Deadline < now ? AnswerKind.TooLate
            : null;
        // The chain's time lets a client correct its deadline.
        return kind is null ? null : [(byte)kind, .. OwnKeys.BytesOf(now)];
    }

    /// <summary>Whether the response can be stored if the command changes the state.</summary>
    public virtual bool HasRoomFor(in IdentifiedCommand command) => HasRoom(WritingPoolOf(command), command.Requester);

    /// <summary>Stores a response, and charges it to the requester. It always succeeds for a command that has changed the state.</summary>
    public virtual bool TryAdd(in IdentifiedCommand command, byte[] answer, bool hasChangedState)
    {
        if ((AnswerKind)answer[0] is AnswerKind.NotUnderstood or AnswerKind.Denied)
            return false;
        if (!hasChangedState && !HasRoom(ResponsePool.Other, command.Requester))
            return false;
        Add(command, hasChangedState ? WritingPoolOf(command) : ResponsePool.Other, answer);
        return true;
    }

    public virtual void ForgetOld()
    {
        Legacy.ForgetOld();
        Unnamed.ForgetOld(ref State.Clock);
        _named.ForgetOld(ref State.Clock);
    }

    /// <summary>A full hash, because two request ids with one hash would give a client two distinct receipts for one execution.</summary>
    protected virtual byte[] IdOf(in IdentifiedCommand command) =>
        Fingerprint.OfBytes([.. command.Envelope.Id, .. command.Requester.Caller]);

    protected virtual ResponsePool WritingPoolOf(in IdentifiedCommand command) =>
        command.IsNamed ? ResponsePool.Writing : ResponsePool.Unnamed;

    protected virtual void Add(in IdentifiedCommand command, ResponsePool pool, byte[] answer)
    {
        if (command.IsNamed)
            _named.Add(IdOf(command), command, pool, answer, ref State.Clock);
        else
            Unnamed.Add(command, pool, answer, ref State.Clock);
    }

    private bool HasRoom(ResponsePool pool, Requester requester) =>
        _quota.HasRoom(pool, requester, new(_rules.MaxStoredResponseBytesIn(State.Version), State.Context.ResponseQuota), State.Clock);

    private byte[] MeaningOf(byte[] call, Handler? handler) =>
        (handler is null ? null : RuleFailures.TryEncode(() => Fingerprint.OfMeaning(call, handler.JsonIn(State.JsonRules).Request)))
        ?? Fingerprint.OfBytes(call);
}
