using System.Collections;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace HotStuff.Hosting;

/// <summary>
/// Forwards actor logs to <see cref="ILogger"/>. The category is the logging class, so HotStuff and Akka can be filtered separately.
/// </summary>
internal static class AkkaLog
{
    private const string OfTexts = "Akka";

    public static ActorLog To(ILoggerFactory loggers) => new((entry, text) =>
    {
        var logger = loggers.CreateLogger(CategoryOf(entry.LogClass));
        var level = LevelOf(entry.LogLevel());
        var cause = LoggedException.Of(entry.Cause);
        if (logger.IsEnabled(level))
            logger.Log(level, default, new Entry(entry, PlainText.Of(text)), cause, static (entry, _) => entry.ToString());
    });

    private static string CategoryOf(Type type) => type == typeof(DummyClassForStringSources) ? OfTexts : type.FullName ?? type.Name;

    private static LogLevel LevelOf(Akka.Event.LogLevel level) => level switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };

    /// <summary>A log event with lazily computed structured fields.</summary>
    private sealed class Entry(LogEvent entry, string text) : IReadOnlyList<KeyValuePair<string, object?>>
    {
        private List<KeyValuePair<string, object?>>? _fields;

        public int Count => Fields.Count;

        private List<KeyValuePair<string, object?>> Fields => _fields ??= Read();

        public KeyValuePair<string, object?> this[int index] => Fields[index];

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => Fields.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override string ToString() => text;

        private List<KeyValuePair<string, object?>> Read()
        {
            var fields = new List<KeyValuePair<string, object?>> { new("LogSource", entry.LogSource) };
            var template = text;
            if (entry.Message is LogMessage message)
            {
                template = message.Format;
                foreach (var (name, value) in message.PropertyNames.Zip(message.Parameters()))
                    fields.Add(new(name, Safe(value)));
            }

            // By the convention of Microsoft.Extensions.Logging, the template is the last field.
            fields.Add(new("{OriginalFormat}", template));
            return fields;
        }

        // Untrusted text must not forge log lines or control a terminal.
        private static object? Safe(object? value) => value switch
        {
            null => null,
            IFormattable and ValueType => value,
            _ => PlainText.Of(value.ToString() ?? ""),
        };
    }
}
