using HotStuff.Cluster;
using HotStuff.Operator;
using Serilog.Core;
using Serilog.Events;

namespace HotStuff.CommandLine;

/// <summary>Lets operators set the log level and tail the log.</summary>
internal sealed class LogControl(string level) : ILogControl, ILogEventSink
{
    private readonly Broadcast<string> _lines = new(ILogControl.MaxPast);
    private volatile string _level = level;

    public LoggingLevelSwitch Switch { get; } = new(LevelOf(level));

    public string Level
    {
        get => _level;
        set
        {
            Switch.MinimumLevel = LevelOf(value);
            _level = value;
        }
    }

    public IAsyncEnumerable<string> TailAsync(int past, CancellationToken cancellation = default) => _lines.WatchAsync(past, cancellation);

    IReadOnlyList<string> ILogControl.Peek(int past) => _lines.Latest(past);

    public void Note(string line) => Serilog.Log.Information("{Line:l}", PlainText.Of(line));

    public void Emit(LogEvent logEvent)
    {
        foreach (var line in NodeLog.Format(logEvent).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            _lines.Publish(line.TrimEnd());
    }

    private static LogEventLevel LevelOf(string level) => level switch
    {
        "debug" => LogEventLevel.Debug,
        "info" => LogEventLevel.Information,
        "warning" => LogEventLevel.Warning,
        "error" => LogEventLevel.Error,
        _ => LevelAlias.Off,
    };
}
