namespace HotStuff.Laboratory;

/// <summary>One run of an experiment. Repeats count from 1.</summary>
internal sealed record PlannedRun(Combination Combination, int Repeat)
{
    /// <summary>The name of its file in <c>raw/</c>.</summary>
    public string FileName =>
        $"{string.Concat(Combination.Name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '=' or ',' or '.' or '-' or '_' ? c : '_'))}"
        + $".{Repeat}.json";
}

/// <summary>Selects and orders an experiment's runs.</summary>
internal static class ExperimentPlan
{
    /// <summary>
    /// Shuffles the runs, so that drift of the machine does not bias one end of an axis. <paramref name="only"/> optionally filters
    /// combinations by a substring of their name.
    /// </summary>
    public static IReadOnlyList<PlannedRun> Of(ExperimentDefinition definition, int repeats, int seed, string? only)
    {
        var runs = Enumerable.Range(1, repeats)
            .SelectMany(repeat => definition.Combinations().Select(combination => new PlannedRun(combination, repeat)))
            .Where(run => only is null || run.Combination.Name.Contains(only, StringComparison.Ordinal))
            .ToArray();
        new Random(seed).Shuffle(runs);
        return runs;
    }
}
