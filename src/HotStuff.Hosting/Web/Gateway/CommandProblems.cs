using HotStuff.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace HotStuff.Web;

/// <summary>Problem details of the gateway and the typed web API, with the members <c>code</c> and <c>mayHaveRun</c>.</summary>
internal static class CommandProblems
{
    public static ProblemHttpResult Of(int status, HotStuffClientException failure) =>
        Of(status, failure.Reason.ToString(), failure.Message, failure.MayHaveRun);

    /// <summary>A 4xx becomes 503 if the command may have run: callers treat 4xx as a guarantee that a retry is safe.</summary>
    public static ProblemHttpResult Of(int status, string code, string detail, bool mayHaveRun = false) => TypedResults.Problem(
        detail,
        statusCode: mayHaveRun && status < StatusCodes.Status500InternalServerError ? StatusCodes.Status503ServiceUnavailable : status,
        extensions: new Dictionary<string, object?>(StringComparer.Ordinal) { ["code"] = code, ["mayHaveRun"] = mayHaveRun });
}
