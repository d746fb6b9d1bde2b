using System.Reflection;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>Explains to an operator why a typed request did not succeed.</summary>
internal static class TypedRefusals
{
    /// <summary>Null unless the response is a refusal. A stored response has no <paramref name="failure"/>.</summary>
    public static RefusalReason? In(ReadOnlySpan<byte> response, Exception? failure)
    {
        if (response is [(byte)AnswerKind.NotStored, .. var notStored])
            response = notStored;
        if (response is not [not (byte)AnswerKind.Answer and var kind, .. var text])
            return null;
        return (AnswerKind)kind switch
        {
            AnswerKind.Refused => Refused(text),
            AnswerKind.Denied => new("denied", Code: null, RefusalReason.Bounded(text)),
            AnswerKind.NotUnderstood => new("notUnderstood", Code: null, text.IsEmpty
                ? "the active rules lack its type, a property or an enum value, or a value is null or invalid"
                : RefusalReason.Bounded(text)),
            AnswerKind.Failed => new("failed", Code: null, text.IsEmpty ? Describe(failure) : RefusalReason.Bounded(text)),
            AnswerKind.TooLate => new("tooLate", Code: null, "it was ordered after its deadline"),
            AnswerKind.OutOfTime => new("outOfTime", Code: null, "its deadline is far from the chain's time: check the client's clock"),
            AnswerKind.RequestReused => new("requestReused", Code: null, "an earlier, different command has its request id"),
            AnswerKind.NoRoom => new("noRoom", Code: null, "the caller's share of the stored responses is full"),
            AnswerKind.Migrating => new("migrating", Code: null, "a migration or overdue timers came first, or its block was full"),
            // The other kinds tell subscribers where the change feed is.
            _ => null,
        };
    }

    /// <summary>The <see cref="IUserRequest.User"/> in untrusted JSON. It runs no code of the service.</summary>
    public static string? UserIn(ReadOnlySpan<byte> json, Type request)
    {
        if (!request.IsAssignableTo(typeof(IUserRequest)) || RecordTypes.MembersOf(request, TypedJson.Latest)
            .FirstOrDefault(member => member.AttributeProvider is MemberInfo { Name: nameof(IUserRequest.User) }) is not { } user)
        {
            return null;
        }

        try
        {
            for (var reader = new Utf8JsonReader(json); reader.Read();)
            {
                if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 } && reader.ValueTextEquals(user.Name))
                    return reader.Read() && reader.GetString() is { } name ? RefusalReason.Bounded(name) : null;
            }
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // The request is malformed, which may be why it was refused.
        }

        return null;
    }

    private static RefusalReason Refused(ReadOnlySpan<byte> text) => text.IndexOf((byte)'\n') is >= 0 and var end
        ? new("refused", RefusalReason.Bounded(text[..end]), RefusalReason.Bounded(text[(end + 1)..]))
        : new("refused", RefusalReason.Bounded(text), Detail: null);

    private static string Describe(Exception? failure) =>
        failure is null ? "a retry of a command that has failed" : RefusalReason.Bounded($"{failure.GetType().Name}: {failure.Message}");
}
