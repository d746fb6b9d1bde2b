using System.Globalization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>
/// Log sink of a node's actor systems. Akka creates loggers by class name, so the logger finds the sink in its system's setup. This
/// separates the logs of several nodes in one process.
/// </summary>
/// <param name="write">Takes an event and its text; called by one thread at a time for each system.</param>
internal sealed class ActorLog(Action<LogEvent, string> write) : Setup
{
    /// <summary>The value of <c>akka.loggers</c>; null keeps the defaults.</summary>
    public static IReadOnlyList<string>? Loggers(NodeSettings settings, IReadOnlyList<string>? named) =>
        named ?? (settings.Log is null ? null : [$"{typeof(Logger).FullName}, {typeof(Logger).Assembly.GetName().Name}"]);

    public static ActorSystemSetup AddTo(ActorSystemSetup setup, NodeSettings settings) => settings.Log is { } log ? setup.And(log) : setup;

    private void Write(LogEvent entry, string text) => write(entry, text);

    private sealed class Logger : ConsoleLogger
    {
        private readonly ActorLog? _log = Context.System.Settings.Setup.Get<ActorLog>() is { HasValue: true } log ? log.Value : null;

        protected override void Write(LogEvent entry, string text) => _log?.Write(entry, text);
    }
}

/// <summary>
/// The default logger. Akka's console logger omits time, level and exception when a filter is set (<see cref="QuietRemoting"/>).
/// </summary>
internal class ConsoleLogger : UntypedActor
{
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                break;
            case LogEvent entry:
                // Akka leaves it to each logger to apply the filters of the system's setup.
                if (Context.System.Settings.LogFilter.ShouldTryKeepMessage(entry, out var text))
                    Write(entry, text);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected virtual void Write(LogEvent entry, string text)
    {
        var line = $"{LogTime.Of(new DateTimeOffset(entry.Timestamp))} {NameOf(entry.LogLevel())} {text}";
        Console.Out.WriteLine(entry.Cause is { } cause ? $"{line}{Environment.NewLine}{cause}" : line);
    }

    private static string NameOf(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => "DBG",
        LogLevel.InfoLevel => "INF",
        LogLevel.WarningLevel => "WRN",
        _ => "ERR",
    };
}

/// <summary>Log timestamps, in UTC so that logs from different time zones are comparable.</summary>
internal static class LogTime
{
    public const string Format = "yyyy-MM-dd HH:mm:ss.fffZ";

    public static string Of(DateTimeOffset time) => time.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);
}
