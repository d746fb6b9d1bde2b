namespace HotStuff.Typed;

/// <summary>Stores the responses of recent commands by request id, so that a retried command runs only once.</summary>
internal sealed class StoredResponses
{
    /// <summary>For this many milliseconds after the deadline, a client can still learn for certain whether its command ran.</summary>
    public const long Grace = 60_000;

    public const long Day = 24 * 60 * 60_000;

    /// <summary>
    /// After an idle period, many responses expire at once. Each command removes at most this many of a kind, so that no command is delayed
    /// for long. It adds at most one, so the removal keeps up at any rate.
    /// </summary>
    public const int MaxForgotten = 16;

    /// <summary>The approximate memory overhead of an entry.</summary>
    public const int EntryBytes = 64;

    private readonly UnnamedResponses _unnamed;
    private readonly NamedResponses _named;

    public StoredResponses(EntryStore store)
    {
        Quota = new ResponseQuota(store);
        Legacy = new LegacyResponses(store, Quota);
        _unnamed = new UnnamedResponses(store, Quota);
        _named = new NamedResponses(store, Quota);
    }

    public ResponseQuota Quota { get; }

    public LegacyResponses Legacy { get; }

    /// <summary>The response for a command whose deadline does not let it run; null if it may run.</summary>
    public static byte[]? CheckDeadline(in Envelope command, in Clock clock)
    {
        AnswerKind? kind = command.Deadline < clock.Time - Grace || command.Deadline > clock.Time + Day ? AnswerKind.OutOfTime
            : command.Deadline < clock.Time ? AnswerKind.TooLate
            : null;
        // The chain's time lets a client correct its deadline.
        return kind is null ? null : [(byte)kind, .. clock.IsFormat2 ? OwnKeys.BytesOf(clock.Time) : []];
    }

    /// <summary>The response after a stored fingerprint, or <see cref="AnswerKind.RequestReused"/> if it is another command's.</summary>
    public static byte[] AnswerIn(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> fingerprint) =>
        stored.StartsWith(fingerprint) ? stored[fingerprint.Length..].ToArray() : [(byte)AnswerKind.RequestReused];

    /// <summary>Finds a response that was stored in format 2 or later.</summary>
    public byte[]? Find(in Envelope command, Requester requester, byte[] fingerprint, in Clock clock)
    {
        if (command.Kind != RequestKind.NamedCommand)
            return _unnamed.Find(command, requester, fingerprint, clock);
        return (clock.IsFormat3 ? _named.Find(command, requester, fingerprint, clock) : null)
            ?? (LegacyResponses.Exist(clock) ? Legacy.Find(LegacyResponses.Format2KeyOf(command, requester), fingerprint) : null);
    }

    /// <summary>Stores a response in format 2 or later, and charges it to the requester.</summary>
    public void Add(in Envelope command, in NewResponse response, ref Clock clock)
    {
        if (command.Kind != RequestKind.NamedCommand)
            _unnamed.Add(command, response, ref clock);
        else if (clock.IsFormat3)
            _named.Add(command, response, ref clock);
        else
            Legacy.AddFormat2(command, response, ref clock);
    }

    public void ForgetOld(ref Clock clock)
    {
        Legacy.ForgetOld(ref clock);
        if (clock.IsFormat2)
            _unnamed.ForgetOld(ref clock);
        if (clock.IsFormat3)
            _named.ForgetOld(ref clock);
    }
}

/// <summary>A response to store, with the fingerprint of its command.</summary>
internal readonly record struct NewResponse(Requester Requester, ResponsePool Pool, byte[] Fingerprint, byte[] Answer);
