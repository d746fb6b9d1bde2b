using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace HotStuff.Hosting;

/// <summary>Makes an exception safe to log. Its message may quote a caller's text, as that of <c>long.Parse</c> does.</summary>
internal static class LoggedException
{
    // The trace of an endless recursion has megabytes, and formatting it would block the executor for seconds.
    private const int MaxFrames = 200;
    private const int MaxCauses = 16;

    /// <summary>The exception itself if it is harmless, and otherwise a summary that names its type.</summary>
    [return: NotNullIfNotNull(nameof(exception))]
    public static Exception? Of(Exception? exception) => Of(exception, MaxCauses);

    private static Exception? Of(Exception? exception, int causes)
    {
        if (exception is null || causes < 0)
            return null;
        var (message, cause) = (PlainText.Of(exception.Message), Of(exception.InnerException, causes - 1));
        var trace = new StackTrace(exception);
        var isDeep = trace.FrameCount > MaxFrames;
        if (!isDeep && message == exception.Message && cause == exception.InnerException)
            return exception;
        var depth = isDeep ? $" at a depth of {trace.FrameCount}" : "";
        return ExceptionDispatchInfo.SetRemoteStackTrace(
            new InvalidOperationException($"{exception.GetType().Name}{depth}: {message}", cause),
            isDeep ? new StackTrace(trace.GetFrames().Take(MaxFrames)).ToString() : exception.StackTrace ?? "");
    }
}
