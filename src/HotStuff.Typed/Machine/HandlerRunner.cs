using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Typed;

/// <summary>Runs the service's method for a command, timer or query. Its writes are committed only if it succeeds.</summary>
internal sealed class HandlerRunner(
    IServiceRules rules, Declarations declarations, MachineState state, ChangeWriter changes, RuleFailures failures)
{
    /// <summary>A response is stored twice: under its request id, and in the journal.</summary>
    public const int MaxResponseBytes = 1024 * 1024;

    /// <summary>A call and its response share one journal entry.</summary>
    public const int MaxCallBytes = 8 * 1024 * 1024;

    /// <summary>Whether the last run ended in a deliberate refusal, and not in a mistake such as a duplicate key.</summary>
    public bool WasRefusedByRules { get; private set; }

    /// <summary>Null if the active rules do not understand the call.</summary>
    public ParsedRequest? TryParse(ReadOnlySpan<byte> call, bool isQuery)
    {
        if (call.Length > MaxCallBytes || declarations.Find(Envelope.NameOf(call), isQuery, state.Version) is not { } handler)
            return null;
        using var culture = new CultureScope(state.Format);
        try
        {
            var namesStranger = false;
            var record = UserParts.Read(Envelope.JsonOf(call), handler.JsonIn(state.JsonRules).Request, part =>
            {
                namesStranger |= state.IsStranger(part.User);
                if (part.User is null && state.NameOfMember is { } member && UserParts.SinceOf(part) <= state.Version)
                    UserParts.SetUser(part, member);
            });
            var isKnown = record?.GetType() == handler.Request && !(record is IPartRequest ofPart && ofPart.Format > state.Clock.Format);
            return isKnown ? new ParsedRequest(handler, record!) { NamesStranger = namesStranger } : null;
        }
        catch (Exception exception) when (isQuery || !RuleFailures.IsOfMachine(exception))
        {
            // A record's constructor may throw anything.
            return null;
        }
    }

    public byte[] Run(ReadOnlySpan<byte> call, ParsedRequest? request, ChangeCause cause)
    {
        (state.LastRun, WasRefusedByRules) = (default, false);
        if (request is not var (handler, record))
            return [(byte)AnswerKind.NotUnderstood];
        if (cause != ChangeCause.Timer && state.Version >= handler.TimerOnlySince)
            return Envelope.Answer(AnswerKind.Denied, "only a timer may run this command");
        if (request.Value.NamesStranger)
            return Envelope.Answer(AnswerKind.Denied, $"the name of each user must begin with {UserNames.Of(state.Caller!.OwnerName, "")}");

        // Not in TryParse, because a stored timer and the retry of a command that ran in an earlier format must be read as they were.
        if (cause != ChangeCause.Timer && state.Format.WhyIncomplete(Envelope.JsonOf(call), handler) is { } gap)
            return Envelope.Answer(AnswerKind.NotUnderstood, gap);

        var before = state.Clock;
        using var scope = new TableScope(state, isCommand: !handler.IsQuery);
        var isForParts = cause == ChangeCause.Client && handler is { IsQuery: false, IsOfPart: false } && declarations.Parts.Count > 0;
        var answer = Invoke(handler, record, isForParts ? Envelope.JsonOf(call).ToArray() : null);
        if (answer[0] == (byte)AnswerKind.Answer && !FitsQuota(record))
            answer = state.Format.Refused(StorageLedger.RefusalCode, StorageLedger.Refusal);
        if (answer[0] == (byte)AnswerKind.Answer && state.Tables.HasChanges)
            changes.CommitChange(cause, call, answer.AsSpan(1));
        else
            state.Clock = before;
        return answer;
    }

    /// <summary>A part's own requests pay in advance for the entries that the rules cause. So a full quota prevents no erasure.</summary>
    private bool FitsQuota(object record) => record is IPartRequest ofPart
        ? state.Tables.FitsQuota(ofPart.Allowance)
        : state.Tables.FitsQuota(Allowance.Quota, exempt: state.Tracker is { } tracker ? tracker.PayerOf : null);

    private byte[] Invoke(Handler handler, object record, byte[]? jsonForParts)
    {
        try
        {
            return handler.IsOfPart
                ? Answer(handler, record, jsonForParts)
                : state.Budget.Run(handler.Request.Name, () => Answer(handler, record, jsonForParts));
        }
        catch (RuleRefusal refusal)
        {
            WasRefusedByRules = true;
            return state.Format.Refused(refusal.Message, refusal.Detail);
        }
        catch (DuplicateKeyException duplicate)
        {
            return state.Format.Refused(DuplicateKeyException.Code, duplicate.Message);
        }
        catch (ArgumentException mistake) when (state.Format.BlamesCallerFor(mistake))
        {
            return Envelope.Answer(AnswerKind.NotUnderstood, mistake.Message);
        }
        catch (Exception exception) when (handler.IsQuery || !RuleFailures.IsOfMachine(exception))
        {
            state.Store.Entries.ThrowIfFailed();
            failures.AddRequest(handler.Request.Name, exception);
            return Envelope.Answer(AnswerKind.Failed, exception is BudgetExceededException ? exception.Message : "");
        }
    }

    private byte[] Answer(Handler handler, object record, byte[]? jsonForParts)
    {
        if (state.Caller is { } grant && rules.WhyDenied(grant, record) is { } denial)
            return Envelope.Answer(AnswerKind.Denied, denial);
        if (jsonForParts is not null)
        {
            foreach (var (part, _) in declarations.Parts)
                part.Admit(record, jsonForParts);
        }

        var json = state.JsonRules;
        var answer = TypedJson.Write(
            handler.Invoke(rules, record), handler.JsonIn(json).Answer, state.Format.Text, json.MaxDepth, head: [(byte)AnswerKind.Answer]);
        state.Tracker?.Complete();
        return handler.IsQuery || answer.Length - 1 <= MaxResponseBytes
            ? answer
            : throw new InvalidOperationException($"The answer has {answer.Length - 1} bytes; a command's may have {MaxResponseBytes}.");
    }
}

/// <summary>A command or query that the active rules understand.</summary>
internal readonly record struct ParsedRequest(Handler Handler, object Record)
{
    /// <summary>Whether it names a user who is not the caller's, at any depth.</summary>
    public bool NamesStranger { get; init; }
}

/// <summary>The rules reject a request.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "It never leaves the state machine.")]
internal sealed class RuleRefusal(string code) : Exception(code)
{
    public string? Detail { get; init; }
}
