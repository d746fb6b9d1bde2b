namespace HotStuff.Simulation;

/// <summary>
/// Checks linearizability: some sequential order must respect real time and explain all responses (Herlihy and Wing, 1990).
/// </summary>
/// <remarks>
/// Uses just-in-time linearization with cached configurations (Lowe, "Testing for linearizability", 2017). Time and memory are linear in
/// history length, and at worst exponential in concurrency. Linearizability is local, so keys are checked separately.
/// </remarks>
internal static class LinearizabilityChecker
{
    /// <summary>Maximum concurrent operations per partition, including unanswered ones.</summary>
    public const int MaxUnderWay = 64;

    private const int ShownBefore = 12;
    private const int ShownStates = 8;

    /// <summary>Returns the first violation, or null. Operations in different partitions must be independent.</summary>
    /// <exception cref="ArgumentException">A partition exceeds <see cref="MaxUnderWay"/>.</exception>
    public static LinearizabilityViolation? FindViolation<TState, TKey>(
        IEnumerable<LoggedOperation> history, ISequentialModel<TState> model, Func<LoggedOperation, TKey> partition)
        where TState : IEquatable<TState>
        where TKey : notnull =>
        history.GroupBy(partition).Select(part => FindViolation([.. part], model)).FirstOrDefault(violation => violation is not null);

    private static LinearizabilityViolation? FindViolation<TState>(IReadOnlyList<LoggedOperation> history, ISequentialModel<TState> model)
        where TState : IEquatable<TState>
    {
        var possible = new PossibleStates<TState>(model);
        var slots = new int[history.Count];
        var ended = new List<LoggedOperation>();
        foreach (var (operation, ends) in EventsOf(history))
        {
            if (!ends)
            {
                slots[operation] = possible.Begin(history[operation]);
            }
            else
            {
                var states = possible.States;
                if (!possible.End(slots[operation]))
                {
                    var before = ended.Skip(ended.Count - ShownBefore).ToList();
                    return new LinearizabilityViolation(
                        history[operation], possible.InFlight, before,
                        [.. states.Distinct().Take(ShownStates).Select(state => $"{state}")]);
                }

                ended.Add(history[operation]);
            }
        }

        return null;
    }

    /// <summary>Sorts by time. Invocations precede simultaneous responses, which allows more linearizations.</summary>
    private static IEnumerable<(int Operation, bool Ends)> EventsOf(IReadOnlyList<LoggedOperation> history)
    {
        var events = new List<(long Time, bool Ends, int Operation)>(2 * history.Count);
        for (var i = 0; i < history.Count; i++)
        {
            events.Add((history[i].Invoked, false, i));
            if (history[i].Returned is { } returned)
                events.Add((returned, true, i));
        }

        events.Sort();
        return events.Select(happened => (happened.Operation, happened.Ends));
    }
}
