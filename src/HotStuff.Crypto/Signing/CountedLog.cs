using System.Globalization;

namespace HotStuff.Crypto;

/// <summary>Logs the 1st, 10th, 100th, ... occurrence of a line, so that callers cannot flood the log. Thread-safe.</summary>
internal sealed class CountedLog(Action<string> log)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (long Count, long Next)> _counts = new(StringComparer.Ordinal);

    /// <summary>Counts a line, which must come from a small set.</summary>
    public void Note(string line)
    {
        long count;
        lock (_lock)
        {
            var (before, next) = _counts.GetValueOrDefault(line, (0, 1));
            count = before + 1;
            _counts[line] = (count, count == next ? next * 10 : next);
            if (count != next)
                return;
        }

        log(string.Create(CultureInfo.InvariantCulture, $"{line} ({count} so far)"));
    }
}
