using System.Diagnostics;

namespace HotStuff.Persistence;

/// <summary>How far an import is.</summary>
public sealed class ImportProgress
{
    internal ImportProgress(string step, long done, long? total) => (Step, Done, Total) = (step, done, total);

    /// <summary>Describes the current step, such as "copying events".</summary>
    public string Step { get; }

    /// <summary>The events or ids that this step has finished.</summary>
    public long Done { get; }

    /// <summary>Their total; null if it is not known yet.</summary>
    public long? Total { get; }

    /// <inheritdoc/>
    public override string ToString() => Total is null ? $"{Step}: {Done}" : $"{Step}: {Done} of {Total}";
}

/// <summary>Counts the work of one step, and limits the rate of reports.</summary>
internal sealed class ImportStep
{
    private readonly Lock _lock = new();
    private readonly Stopwatch _sinceReport = new();
    private readonly Action<ImportProgress>? _report;
    private readonly string _name;
    private readonly long? _total;
    private long _done;

    public ImportStep(Action<ImportProgress>? report, string name, long? total = null)
    {
        (_report, _name, _total) = (report, name, total);
        report?.Invoke(new ImportProgress(name, 0, total));
    }

    public void Add(long count = 1)
    {
        lock (_lock)
        {
            _done += count;
            if (_sinceReport is { IsRunning: true, ElapsedMilliseconds: < 1000 })
                return;
            _sinceReport.Restart();
            _report?.Invoke(new ImportProgress(_name, _done, _total));
        }
    }

    public long Finish()
    {
        _report?.Invoke(new ImportProgress(_name, _done, _done));
        return _done;
    }
}
