using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace HotStuff.Web;

/// <summary>Errors as RFC 9457 describes them.</summary>
internal static class Problems
{
    /// <summary>Takes a status of 400 to 599, which supplies the title, and a one-line detail.</summary>
    public static ProblemHttpResult Of(int status, string detail) => TypedResults.Problem(detail, statusCode: status);
}
