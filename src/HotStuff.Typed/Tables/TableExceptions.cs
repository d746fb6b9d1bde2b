using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Typed;

/// <summary>
/// An invalid key, cursor, page size or row size. These usually come from the request, so the caller gets
/// <see cref="RefusalKind.NotUnderstood"/>. The message is part of the response.
/// </summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "Callers see it as an ArgumentException.")]
internal sealed class CallerMistakeException(string message) : ArgumentException(message)
{
    public static CallerMistakeException RowTooLarge(string table, int bytes, int limit) =>
        new(FormattableString.Invariant($"a row of the table {table} has {bytes} bytes; allowed: {limit}"));

    public static CallerMistakeException TooManyKeys(string table, string index) =>
        new(FormattableString.Invariant($"a row of the table {table} has more than {StoredIndex.MaxKeysOfRow} keys in the index {index}"));
}

/// <summary>A range's key, or a part of it, is null. An empty range would wrongly say that no row has that key.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "Callers see it as an ArgumentNullException.")]
internal sealed class NullBoundException() : ArgumentNullException(
    paramName: null, "a key to look up is null, or has a part that is null: indexes do not list such rows");

/// <summary>
/// A unique index already has the key. That depends on the state, so the caller gets a refusal, which is stored for retries. The message is
/// part of the response.
/// </summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "Callers see it as an InvalidOperationException.")]
internal sealed class DuplicateKeyException(string table, string index)
    : InvalidOperationException($"another row of the table {table} has the same key in the unique index {index}")
{
    public const string Code = "DuplicateKey";
}
