using System.Runtime.ExceptionServices;

namespace HotStuff.Typed;

/// <summary>The exceptions of the rules. Their messages may differ between binaries, so they reach logs and tests, but no client.</summary>
internal sealed class RuleFailures
{
    private (int Version, Exception Exception)? _ofMigration;

    /// <summary>Called with the name and the exception of each request or migration that fails.</summary>
    public Action<string, Exception>? Listener { get; set; }

    public Exception? OfLastRequest { get; private set; }

    /// <summary>
    /// Whether the exception depends on the machine. It may not occur on other replicas, so this replica stops before its state diverges.
    /// </summary>
    /// <remarks>
    /// Queries are exempt, because any reader can order one. They write no rows, and from format 4 their responses are not kept.
    /// </remarks>
    public static bool IsOfMachine(Exception? exception) => exception is not null
        && (exception is OutOfMemoryException or InsufficientExecutionStackException or TypeLoadException or MissingMemberException
            or (IOException and not EndOfStreamException) or BadImageFormatException or ThreadInterruptedException
            || IsOfMachine(exception.InnerException));

    /// <summary>Null if a request cannot be encoded again: it may have invalid text, and its record's getters may throw.</summary>
    public static byte[]? TryEncode(Func<byte[]> encode)
    {
        try
        {
            return encode();
        }
        catch (Exception exception) when (!IsOfMachine(exception))
        {
            return null;
        }
    }

    public void AddRequest(string name, Exception exception)
    {
        OfLastRequest = exception;
        Listener?.Invoke(name, exception);
    }

    public void AddMigration(int version, string name, Exception exception)
    {
        _ofMigration = (version, exception);
        Listener?.Invoke(name, exception);
    }

    /// <inheritdoc cref="IExplainedMachine.ThrowIfMigrationFailed"/>
    public void ThrowIfMigrationFailed(int sinceVersion)
    {
        if (_ofMigration is not var (version, exception) || version < sinceVersion)
            return;
        _ofMigration = null;
        ExceptionDispatchInfo.Throw(exception);
    }
}
