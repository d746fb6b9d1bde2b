using Akka.Actor;
using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>
/// The default logger. Akka's console logger omits time, level and exception when a filter is set (<see cref="QuietRemoting"/>).
/// </summary>
internal sealed class ConsoleLogger : UntypedActor
{
    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                break;
            case LogEvent entry:
                if (Context.System.Settings.LogFilter.ShouldTryKeepMessage(entry, out var text))
                    Console.Out.WriteLine(Line(entry, text));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string Line(LogEvent entry, string text)
    {
        var line = $"{LogTime.Of(new DateTimeOffset(entry.Timestamp))} {NameOf(entry.LogLevel())} {text}";
        return entry.Cause is { } cause ? $"{line}{Environment.NewLine}{cause}" : line;
    }

    private static string NameOf(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => "DBG",
        LogLevel.InfoLevel => "INF",
        LogLevel.WarningLevel => "WRN",
        _ => "ERR",
    };
}
