using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Typed;

/// <summary>
/// The text that stands for the missing <c>Idempotency-Key</c> of one request. It is unique, and so is every identifier that a program
/// derives from it. The text itself is no identifier, because no retry could repeat it, and its response would be stored for a day.
/// </summary>
internal static class AbsentKey
{
    private const string Suffix = "-no-idempotency-key";
    private const int Digits = 32;

    public static string TextOf(Guid request) => $"{request:N}{Suffix}";

    /// <summary>Whether the argument <c>request</c> of a call is an identifier.</summary>
    public static bool IsIdentifier([NotNullWhen(true)] string? request) =>
        !string.IsNullOrEmpty(request) && !(request.Length == Digits + Suffix.Length && request.EndsWith(Suffix, StringComparison.Ordinal));
}
