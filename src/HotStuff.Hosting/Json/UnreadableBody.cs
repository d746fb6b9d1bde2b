using System.ComponentModel.DataAnnotations;
using System.Diagnostics;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc.Formatters;

namespace HotStuff.Hosting;

/// <summary>
/// ASP.NET Core blames the caller only for a JsonException. A missing subtype, an unknown charset or a record's constructor throw others.
/// </summary>
internal static class UnreadableBody
{
    private static readonly Type[] Readers = [typeof(HttpRequestJsonExtensions), typeof(SystemTextJsonInputFormatter)];

    /// <summary>Null unless the body caused the exception. The application's own exception types are left to its own handlers.</summary>
    public static ProblemHttpResult? ProblemOf(Exception exception) =>
        exception is (SystemException or ValidationException) and not (OperationCanceledException or IOException or OutOfMemoryException)
        && IsFromReader(exception)
            ? CommandProblems.Of(400, nameof(RefusalKind.NotUnderstood), exception.Message)
            : null;

    // The type does not tell: a route may throw the same after its command has run. An async method's frame is of a nested class.
    private static bool IsFromReader(Exception exception) => new StackTrace(exception).GetFrames()
        .Any(frame => frame.GetMethod()?.DeclaringType is { } type && Readers.Contains(type.DeclaringType ?? type));
}
