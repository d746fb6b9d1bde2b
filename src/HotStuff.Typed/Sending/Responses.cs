using System.Text;

namespace HotStuff.Typed;

/// <summary>Turns the state machine's responses into results and exceptions.</summary>
internal static class Responses
{
    public static RefusedException Refusal(RefusalKind kind, string message, Exception? cause = null) =>
        new(kind, kind.ToString(), message, cause);

    public static HotStuffClientException NotTyped() =>
        new(ClientFailure.WrongChain, "the replicas' response is not from a TypedStateMachine; do they run another state machine?")
        {
            MayHaveRun = true,
        };

    public static HotStuffClientException Migrating() =>
        new(ClientFailure.Overloaded, "the replicas are migrating rows, running overdue timers or writing large commands; retry later")
        {
            MayHaveRun = false,
        };

    /// <summary>Returns the JSON of a successful response, and throws for any other.</summary>
    public static ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> answer, object request, IHotStuffClient client, bool isNamed = false)
    {
        var isStored = answer.Span is not [(byte)AnswerKind.NotStored, ..];
        if (!isStored)
            answer = answer[1..];
        if (answer.Span is [(byte)AnswerKind.Answer, _, ..])
            return answer[1..];
        var name = request.GetType().Name;
        var text = answer.IsEmpty ? "" : Encoding.UTF8.GetString(answer.Span[1..]);
        throw (answer.IsEmpty ? default : (AnswerKind)answer.Span[0]) switch
        {
            AnswerKind.Refused => Refused(name, text, otherCallMayRun: isNamed && !isStored),
            AnswerKind.NotUnderstood => NotUnderstood(request, text),
            AnswerKind.Failed when text.Length > 0 => Refusal(RefusalKind.Failed, $"{name} failed: {text}"),
            AnswerKind.Failed => ClientCapabilities.Of(client).LastFailure() is { } cause
                ? Refusal(RefusalKind.Failed, $"{name} failed: {cause.Message}", cause)
                : Refusal(RefusalKind.Failed, $"{name} failed and changed nothing: the replicas' logs have the exception"),
            AnswerKind.TooLate => TooLate(name, isNamed),
            AnswerKind.RequestReused => Refusal(RefusalKind.RequestReused, $"{name} has the identifier of an earlier, different request"),
            AnswerKind.Denied => new HotStuffClientException(ClientFailure.Denied, $"{name}: denied: {text}"),
            _ => (Exception)NotTyped(),
        };
    }

    private static RefusedException NotUnderstood(object request, string text) => new(
        RefusalKind.NotUnderstood,
        nameof(RefusalKind.NotUnderstood),
        $"{request.GetType().Name} changed nothing: {(text.Length > 0 ? text : Misunderstandings.Explain(request))}")
    {
        IsUnknownToRules = text.Length == 0,
    };

    private static RefusedException Refused(string name, string text, bool otherCallMayRun)
    {
        var parts = text.Split('\n', 2);
        var caveat = otherCallMayRun ? "; there was no room to store this response, so another call with its identifier may still run" : "";
        return new RefusedException(RefusalKind.Refused, parts[0], $"{name} was refused: {string.Join(": ", parts)}{caveat}")
        {
            Detail = parts.ElementAtOrDefault(1),
            OtherCallMayRun = otherCallMayRun,
        };
    }

    /// <summary>The replicas do not record this response, so an earlier call with the same id and a later deadline can still run.</summary>
    private static RefusedException TooLate(string name, bool isNamed) => new(
        RefusalKind.TooLate,
        nameof(RefusalKind.TooLate),
        $"{name} arrived after its deadline and did not run: the replicas were unavailable, or this machine's clock is behind"
        + (isNamed ? "; another call with its identifier may still run" : ""))
    {
        OtherCallMayRun = isNamed,
    };
}
