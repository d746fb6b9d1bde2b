using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace HotStuff.Typed;

/// <summary>The command or query of a verified <see cref="Receipt"/>, with its response, on a chain of a typed state machine.</summary>
public sealed class ProvenRequest
{
    private ProvenRequest()
    {
    }

    /// <summary>The name of the request's type.</summary>
    public string Name { get; private init; } = "";

    /// <summary>The request as JSON in UTF-8.</summary>
    public ReadOnlyMemory<byte> Request { get; private init; }

    /// <summary>
    /// A command's request id as hexadecimal digits; null for a query. A retry gets the stored response and a new receipt, so two receipts
    /// with the same id may show one execution.
    /// </summary>
    public string? RequestId { get; private init; }

    /// <summary>The response as JSON in UTF-8; empty after a <see cref="Failure"/>.</summary>
    public ReadOnlyMemory<byte> Answer { get; private init; }

    /// <summary>Null if the request succeeded. Otherwise it changed nothing, and this is the kind, such as <c>refused</c>.</summary>
    public string? Failure { get; private init; }

    /// <summary>The code and message of a refusal, or the reason of another failure; may be empty.</summary>
    public string Reason { get; private init; } = "";

    /// <summary>Reads a verified receipt; null if its bytes are not a request and a response of a typed state machine.</summary>
    public static ProvenRequest? TryRead(ProvenCommand proven)
    {
        ArgumentNullException.ThrowIfNull(proven);
        return TryRead(proven.Command.Span, proven.Result.Span);
    }

    /// <summary>Whether a command of this type succeeded. False also if it has members that the type lacks.</summary>
    public bool IsCommand<TCommand, TAnswer>([MaybeNullWhen(false)] out TCommand command, [MaybeNullWhen(false)] out TAnswer answer)
        where TCommand : ICommand<TAnswer> => Is(RequestId is not null, out command, out answer);

    /// <summary>Whether a query of this type succeeded. False also if it has members that the type lacks.</summary>
    public bool IsQuery<TQuery, TAnswer>([MaybeNullWhen(false)] out TQuery query, [MaybeNullWhen(false)] out TAnswer answer)
        where TQuery : IQuery<TAnswer> => Is(RequestId is null, out query, out answer);

    internal static ProvenRequest? TryRead(ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        var request = Envelope.Read(command);
        if (request.IsCommand && result is [(byte)AnswerKind.NotStored, .. var unstored])
            result = unstored;
        if (!(request.IsCommand || request.Kind == RequestKind.Query) || result.IsEmpty
            || !Utf8.IsValid(Envelope.NameOf(request.Body)) || !IsJson(Envelope.JsonOf(request.Body)))
        {
            return null;
        }

        var kind = (AnswerKind)result[0];
        // The response to a query starts with the number of the last change.
        var answer = kind == AnswerKind.Answer ? result[Math.Min(result.Length, request.IsCommand ? 1 : 1 + 8)..] : [];
        var failure = FailureOf(kind);
        return failure is null && !IsJson(answer) ? null : new ProvenRequest
        {
            Name = Encoding.UTF8.GetString(Envelope.NameOf(request.Body)),
            Request = Envelope.JsonOf(request.Body).ToArray(),
            RequestId = request.IsCommand ? Convert.ToHexStringLower(request.Id) : null,
            Answer = answer.ToArray(),
            Failure = failure,
            Reason = kind is AnswerKind.Answer or AnswerKind.TooLate or AnswerKind.OutOfTime ? "" : Encoding.UTF8.GetString(result[1..]),
        };
    }

    private static string? FailureOf(AnswerKind kind) => kind switch
    {
        AnswerKind.Refused => "refused",
        AnswerKind.NotUnderstood => "not understood",
        AnswerKind.Failed => "failed",
        AnswerKind.TooLate => "too late",
        AnswerKind.RequestReused => "request id reused",
        AnswerKind.Denied => "denied",
        AnswerKind.OutOfTime => "deadline out of range",
        AnswerKind.NoRoom => "no room for the response",
        AnswerKind.Migrating => "rows were being migrated",
        _ => null,
    };

    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = 1000 });
            return Utf8.IsValid(bytes) && reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private bool Is<TRequest, TAnswer>(
        bool isOfKind, [MaybeNullWhen(false)] out TRequest request, [MaybeNullWhen(false)] out TAnswer answer)
    {
        request = default;
        answer = default;
        if (!isOfKind || Failure is not null || Name != typeof(TRequest).Name)
            return false;
        try
        {
            // Unlike a subscriber, a verifier must not skip unknown members: one of them may change what the request means.
            request = JsonSerializer.Deserialize<TRequest>(Request.Span, TypedJson.In(TypedJson.Latest));
            answer = TypedJson.ReadLeniently<TAnswer>(Answer.Span);
            return request is not null;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
