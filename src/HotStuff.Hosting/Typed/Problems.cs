using System.Text.Json;
using HotStuff.Client;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace HotStuff.Hosting;

/// <summary>The problem details of a typed web API.</summary>
internal static class Problems
{
    public static ProblemHttpResult Of(BadHttpRequestException bad)
    {
        // The message of ASP.NET Core for an empty body is advice for the API's developer.
        var detail = bad.InnerException is JsonException json ? Misunderstandings.Describe(json)
            : bad.Message.StartsWith("Implicit body", StringComparison.Ordinal) ? "the request needs a JSON object as its body"
            : bad.Message;
        return CommandProblems.Of(bad.StatusCode, bad.StatusCode == 403 ? "UnknownUser" : nameof(RefusalKind.NotUnderstood), detail);
    }

    /// <summary>Null for an exception that is not from a <see cref="TypedClient"/>.</summary>
    public static ProblemHttpResult? Of<TCode>(HotStuffException exception, Func<TCode, int> status)
        where TCode : struct, Enum => exception switch
        {
            RefusedException refusal => CommandProblems.Of(
                refusal.HttpStatus ?? refusal.Kind switch
                {
                    RefusalKind.Refused when Enum.TryParse<TCode>(refusal.Code, out var code) => status(code),
                    RefusalKind.Refused => refusal.Code == RefusedException.StorageQuotaExceeded ? 507 : 409,
                    RefusalKind.NotUnderstood => 400,
                    RefusalKind.RequestReused => 422,
                    RefusalKind.TooLate => 503,
                    _ => 500,
                },
                refusal.Code,
                refusal.Detail ?? refusal.Message,
                refusal.OtherCallMayRun),
            HotStuffClientException failure => CommandProblems.Of(
                failure.Reason switch
                {
                    ClientFailure.CommandTooLarge => 413,
                    ClientFailure.Denied => 403,
                    ClientFailure.NoProof => 501,
                    ClientFailure.AnswerTooLarge or ClientFailure.QueryFailed => 500,
                    _ => 503,
                },
                failure),
            ChangesGoneException gone => CommandProblems.Of(410, gone.IsOtherHistory ? "OtherHistory" : "ChangesGone", gone.Message),
            _ => null,
        };
}
