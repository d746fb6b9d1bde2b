using HotStuff.Operator;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>
/// Forwards a replica's log to the host. Operators can tail it, and override the host's filters with one of
/// <see cref="ILogControl.Levels"/>.
/// </summary>
internal sealed class ReplicaLog(ILoggerFactory host, string replica, string level, LogLevelOverride filters) : ILoggerFactory, ILogControl
{
    private readonly Broadcast<string> _lines = new(ILogControl.MaxPast);
    private volatile string _level = level;

    public string Level
    {
        get => _level;
        set
        {
            _level = value;
            filters.Set(LevelOf(value));
        }
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, host.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => host.AddProvider(provider);

    public IAsyncEnumerable<string> TailAsync(int past, CancellationToken cancellation = default) => _lines.WatchAsync(past, cancellation);

    IReadOnlyList<string> ILogControl.Peek(int past) => _lines.Latest(past);

    public void Note(string line) => CreateLogger(HostedReplica.LogCategory).OperatorNote(PlainText.Of(line));

    /// <summary>Does nothing: the loggers are the host's.</summary>
    public void Dispose()
    {
    }

    private static LogLevel LevelOf(string level) => level switch
    {
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warning" => LogLevel.Warning,
        "error" => LogLevel.Error,
        _ => LogLevel.None,
    };

    private static string ShortOf(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => "DBG",
        LogLevel.Information => "INF",
        LogLevel.Warning => "WRN",
        LogLevel.Error => "ERR",
        _ => "FTL",
    };

    private void Publish(LogLevel level, string text, Exception? exception)
    {
        _lines.Publish($"{LogTime.Of(TimeProvider.System.GetUtcNow())} {ShortOf(level)} {replica} {text}");
        foreach (var line in exception?.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [])
            _lines.Publish(line.TrimEnd());
    }

    private sealed class Logger(ReplicaLog log, ILogger host) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => host.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None && logLevel >= LevelOf(log.Level);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            log.Publish(logLevel, formatter(state, exception), exception);
            host.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
