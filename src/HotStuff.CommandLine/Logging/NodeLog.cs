using System.Collections;
using System.Globalization;
using HotStuff.Cluster;
using HotStuff.Hosting;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting.Display;
using Serilog.Sinks.SystemConsole.Themes;

namespace HotStuff.CommandLine;

/// <summary>A node's human-readable log.</summary>
internal static class NodeLog
{
    private const string Template = $"{{UtcTimestamp:{LogTime.Format}}} {{Level:u3}} {{Replica}} {{Message:lj}}{{NewLine}}{{Exception}}";

    private static readonly MessageTemplateTextFormatter Formatter = new(Template, CultureInfo.InvariantCulture);

    /// <summary>Installs the process-wide logger.</summary>
    public static Logger Create(LogControl control, string replica, LogFileSettings settings)
    {
        var configuration = new LoggerConfiguration()
            .MinimumLevel.ControlledBy(control.Switch)
            .Enrich.WithProperty("Replica", replica)
            .WriteTo.Sink(control);
        var log = (settings.Path is { } path ? ToFile(configuration, path, settings) : ToConsole(configuration)).CreateLogger();
        Log.Logger = log;
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
            log.Fatal(unhandled.ExceptionObject as Exception, "the node crashed with an unexpected error");
        return log;
    }

    /// <summary>
    /// Runs a node with the optional HOCON file. A fatal error is also appended to the log file, since standard error may be discarded.
    /// This works even if other settings are invalid.
    /// </summary>
    public static async Task<int> RunAsync(
        string? file, IDictionary environment, IReadOnlyDictionary<string, string> commandLine, Func<NodeSettings, Task<int>> run)
    {
        try
        {
            return await run(NodeSettings.From(NodeConfiguration.Load(file, environment, commandLine)));
        }
        catch (Exception problem) when (problem is not OperationCanceledException)
        {
            WriteLine(NodeConfiguration.FindLogFile(file, environment, commandLine), log =>
            {
                if (Ending.Of(problem) is { } ending)
                    log.Fatal("{Reason:l}", PlainText.Of(ending.Reason));
                else
                    log.Fatal(problem, "the node crashed with an unexpected error");
            });
            throw;
        }
    }

    /// <summary>Writes to standard error and the optional log file, for use before a logger exists.</summary>
    public static void Note(string? path, string line)
    {
        Console.Error.WriteLine($"hotstuff: {line}");
        WriteLine(path, log => log.Warning("{Line:l}", PlainText.Of(line)));
    }

    /// <summary>Installs a file-only logger shared by several nodes.</summary>
    public static Logger ToFile(string file)
    {
        var log = FileOnly(file).CreateLogger();
        Log.Logger = log;
        return log;
    }

    public static NodeSettings WithActors(NodeSettings settings) => settings with { Log = AkkaLog.To(new SerilogLoggers()) };

    private static LoggerConfiguration FileOnly(string path) =>
        new LoggerConfiguration().WriteTo.Sink(new FileSink(new LogFile(path, new LogFileSettings())));

    private static void WriteLine(string? path, Action<Logger> write)
    {
        if (path is null)
            return;
        try
        {
            using var log = FileOnly(path).Enrich.WithProperty("Replica", "node").CreateLogger();
            write(log);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The message still reaches standard error, and may concern this very file.
        }
    }

    private static LoggerConfiguration ToFile(LoggerConfiguration configuration, string path, LogFileSettings settings)
    {
        LogFile file;
        try
        {
            file = new LogFile(path, settings);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException(
                $"hotstuff.log-file.path is '{path}', which cannot be written: {FileErrors.CauseOf(path, problem)}", problem);
        }

        // Other console output belongs in the log too.
        Console.SetOut(file);
        return configuration.WriteTo.Sink(new FileSink(file));
    }

    private static LoggerConfiguration ToConsole(LoggerConfiguration configuration)
    {
        var plain = Console.IsOutputRedirected || Environment.GetEnvironmentVariable("NO_COLOR") is { Length: > 0 };
        return configuration.WriteTo.Console(outputTemplate: Template, theme: plain ? ConsoleTheme.None : AnsiConsoleTheme.Code);
    }

    public static string Format(LogEvent logEvent)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        Formatter.Format(logEvent, text);
        return text.ToString();
    }

    /// <summary>Writes each log event to a file in one piece.</summary>
    private sealed class FileSink(LogFile file) : ILogEventSink, IDisposable
    {
        public void Emit(LogEvent logEvent) => file.Write(Format(logEvent));

        public void Dispose() => file.Dispose();
    }
}
