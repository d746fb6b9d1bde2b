namespace HotStuff.Benchmarks;

/// <summary>A matrix of <c>bench</c> runs: shared options, varying axes, one or more repeats, and the charts to draw.</summary>
internal sealed record ExperimentDefinition(
    string Name,
    string Description,
    IReadOnlyList<BenchOption> Options,
    IReadOnlyList<Axis> Axes,
    int Repeats,
    IReadOnlyList<ChartDefinition> Charts)
{
    /// <summary>The metrics in the table written by <c>--markdown</c>.</summary>
    public required IReadOnlyList<Metric> Figures { get; init; }

    /// <summary>The Cartesian product of the axes; the last varies fastest.</summary>
    public IReadOnlyList<Combination> Combinations() => Axes.Aggregate(
        (IReadOnlyList<Combination>)[new Combination([], Options)],
        (combinations, axis) =>
            [.. combinations.SelectMany(combination => axis.Values.Select(value => combination.With(axis.Name, value)))]);

    /// <summary>
    /// Shuffles the runs, so that drift of the machine does not bias one end of an axis. <paramref name="only"/> optionally filters
    /// combinations by a substring of their name. Runs that share a baseline stay together, with the baseline in their middle.
    /// </summary>
    public IReadOnlyList<PlannedRun> Plan(int repeats, int seed, string? only)
    {
        var selected = Combinations().Where(combination => only is null || combination.Name.Contains(only, StringComparison.Ordinal))
            .ToLookup(combination => (combination.Baseline ?? combination).Name, StringComparer.Ordinal);
        var groups = Enumerable.Range(1, repeats).SelectMany(_ => selected, (repeat, group) => (Repeat: repeat, Members: group)).ToArray();
        var random = new Random(seed);
        random.Shuffle(groups);
        return [.. groups.SelectMany(group => AroundBaseline([.. group.Members], random).Select(one => new PlannedRun(one, group.Repeat)))];
    }

    /// <summary>Sets <see cref="RawRun.Retained"/> wherever a run and the same repeat of its baseline have succeeded.</summary>
    public RawRun[] Pair(RawRun[] runs)
    {
        var combinations = Combinations();
        return Array.ConvertAll(runs, run =>
        {
            var baseline = combinations.FirstOrDefault(combination => run.Has(combination.Labels))?.Baseline?.RunsIn(runs)
                .FirstOrDefault(other => other.Repeat == run.Repeat);
            return run.Failure is null && baseline is { Failure: null, Report.ThroughputRps: > 0 and var undisturbed }
                ? run with { Retained = run.Report?.ThroughputRps / undisturbed }
                : run;
        });
    }

    private static Combination[] AroundBaseline(Combination[] group, Random random)
    {
        var compared = Array.FindAll(group, combination => combination.Baseline is not null);
        random.Shuffle(compared);
        return [.. compared[..(compared.Length / 2)], group[0].Baseline ?? group[0], .. compared[(compared.Length / 2)..]];
    }
}

/// <summary>A <c>bench</c> option, named without dashes. A null value means a flag.</summary>
internal sealed record BenchOption(string Name, string? Value)
{
    public IEnumerable<string> Words => Value is null ? [$"--{Name}"] : [$"--{Name}", Value];
}

/// <summary>A varying option, or a named group of options that vary together.</summary>
internal sealed record Axis(string Name, IReadOnlyList<AxisValue> Values);

/// <summary>One value of an axis: its label in files and charts, and the options that it sets.</summary>
internal sealed record AxisValue(string Label, IReadOnlyList<BenchOption> Options)
{
    /// <summary>The value of the same axis whose options this one extends, and with whose throughput it is compared.</summary>
    public AxisValue? Baseline { get; init; }
}

/// <summary>One value of each axis.</summary>
/// <param name="Labels">The axes with their values' labels, in the order of the axes.</param>
/// <param name="Options">The options of a run; each name once.</param>
internal sealed record Combination(IReadOnlyList<KeyValuePair<string, string>> Labels, IReadOnlyList<BenchOption> Options)
{
    /// <summary>The name shown and matched by <c>--only</c>, such as <c>rate=100,batch=400</c>.</summary>
    public string Name => Labels.Count == 0 ? "all" : string.Join(',', Labels.Select(label => $"{label.Key}={label.Value}"));

    /// <summary>This combination with each value replaced by its baseline; null if no value has one.</summary>
    public Combination? Baseline { get; private init; }

    public IReadOnlyList<string> Arguments => [.. Options.SelectMany(option => option.Words)];

    public RawRun[] RunsIn(IEnumerable<RawRun> runs) => [.. runs.Where(run => run.Has(Labels))];

    /// <summary>Adds an axis value, overriding options of the same name.</summary>
    public Combination With(string axis, AxisValue value) =>
        new([.. Labels, new(axis, value.Label)], Override(Override(Options, value.Baseline?.Options ?? []), value.Options))
        {
            Baseline = value.Baseline is { } baseline ? (Baseline ?? this).With(axis, baseline) : Baseline?.With(axis, value),
        };

    private static BenchOption[] Override(IReadOnlyList<BenchOption> options, IReadOnlyList<BenchOption> changes) =>
        [.. options.Where(option => changes.All(other => other.Name != option.Name)), .. changes];
}

/// <summary>A chart to draw.</summary>
internal sealed record ChartDefinition
{
    /// <summary>One of <see cref="Chart.Kinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>Its file's name without extension.</summary>
    public required string File { get; init; }

    public required string Title { get; init; }

    /// <summary>The axes that split runs into series; empty for a single series.</summary>
    public IReadOnlyList<string> Series { get; init; } = [];

    /// <summary>An axis or metric, unless the kind fixes it.</summary>
    public string? X { get; init; }

    /// <summary>A metric, unless the kind fixes it.</summary>
    public string? Y { get; init; }

    /// <summary>Filters runs by axis labels.</summary>
    public IReadOnlyDictionary<string, string> Where { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);
}

/// <summary>One run of an experiment. Repeats count from 1.</summary>
internal sealed record PlannedRun(Combination Combination, int Repeat)
{
    /// <summary>The name of its file in <c>raw/</c>.</summary>
    public string FileName =>
        $"{string.Concat(Combination.Name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '=' or ',' or '.' or '-' or '_' ? c : '_'))}"
        + $".{Repeat}.json";
}
