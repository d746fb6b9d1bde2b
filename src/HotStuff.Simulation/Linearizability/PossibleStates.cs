using System.Numerics;

namespace HotStuff.Simulation;

/// <summary>
/// The configurations that are possible at one point of a history. A configuration is a state, and the set of pending operations that have
/// already taken effect in it. When an operation ends, pending operations are tried in every order until it has taken effect. Only
/// configurations that explain its response survive. The search is thus lazy and never backtracks past a response.
/// </summary>
internal sealed class PossibleStates<TState>(ISequentialModel<TState> model)
    where TState : IEquatable<TState>
{
    private readonly LoggedOperation?[] _inFlight = new LoggedOperation?[LinearizabilityChecker.MaxUnderWay];
    private readonly HashSet<Configuration> _seen = [];
    private readonly Stack<Configuration> _left = new();
    private HashSet<Configuration> _now = [new Configuration(0, model.Initial)];
    private HashSet<Configuration> _next = [];
    private ulong _used;

    /// <summary>The states of all possible configurations. A state may appear more than once.</summary>
    public IEnumerable<TState> States => [.. _now.Select(configuration => configuration.State)];

    public IReadOnlyList<LoggedOperation> InFlight => [.. _inFlight.OfType<LoggedOperation>()];

    /// <summary>
    /// Adds a pending operation. Returns its slot, which is its bit in a configuration and the argument of <see cref="End"/>.
    /// </summary>
    public int Begin(LoggedOperation operation)
    {
        var slot = BitOperations.TrailingZeroCount(~_used);
        if (slot >= _inFlight.Length)
            throw new ArgumentException(
                $"more than {_inFlight.Length} operations are in flight at the same time, starting with {operation}", nameof(operation));
        _inFlight[slot] = operation;
        _used |= 1UL << slot;
        return slot;
    }

    /// <summary>Returns whether the operation's response is possible.</summary>
    public bool End(int slot)
    {
        var bit = 1UL << slot;
        _next.Clear();
        _seen.Clear();
        foreach (var configuration in _now)
            _left.Push(configuration);
        while (_left.TryPop(out var configuration))
        {
            if ((configuration.Taken & bit) != 0)
                _next.Add(configuration with { Taken = configuration.Taken & ~bit });
            else
                TryAll(configuration);
        }

        (_now, _next) = (_next, _now);
        _inFlight[slot] = null;
        _used &= ~bit;
        return _now.Count > 0;
    }

    private void TryAll(Configuration before)
    {
        for (var rest = _used & ~before.Taken; rest != 0; rest &= rest - 1)
        {
            var slot = BitOperations.TrailingZeroCount(rest);
            var operation = _inFlight[slot]!;
            var (after, result) = model.Apply(before.State, operation.Command.Span);
            // An unanswered operation may have any result. If it changes nothing, it need not run.
            var possible = operation.Returned is null ? !after.Equals(before.State) : result.AsSpan().SequenceEqual(operation.Result.Span);
            var configuration = new Configuration(before.Taken | (1UL << slot), after);
            if (possible && _seen.Add(configuration))
                _left.Push(configuration);
        }
    }

    /// <summary>A bit set of linearized pending operations, and the resulting state.</summary>
    private readonly record struct Configuration(ulong Taken, TState State);
}
