using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting.Tests.Support;

/// <summary>A line that a host logged.</summary>
internal sealed record LogLine(
    LogLevel Level, string Category, string Text, Exception? Exception, IReadOnlyList<KeyValuePair<string, object?>> Fields);

/// <summary>Records a host's log.</summary>
internal sealed class LogLines : ILoggerProvider
{
    private readonly ConcurrentQueue<LogLine> _lines = new();

    public IReadOnlyCollection<LogLine> All => _lines;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose()
    {
    }

    private sealed class Logger(LogLines lines, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var fields = state as IReadOnlyList<KeyValuePair<string, object?>> ?? [];
            lines._lines.Enqueue(new LogLine(logLevel, category, formatter(state, exception), exception, fields));
        }
    }
}
