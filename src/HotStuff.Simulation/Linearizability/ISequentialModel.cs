namespace HotStuff.Simulation;

/// <summary>The sequential specification against which histories are checked.</summary>
/// <typeparam name="TState">An immutable state with equality by value.</typeparam>
internal interface ISequentialModel<TState>
    where TState : IEquatable<TState>
{
    /// <summary>The initial state.</summary>
    TState Initial { get; }

    /// <summary>Returns the next state and the only correct result.</summary>
    (TState State, byte[] Result) Apply(TState state, ReadOnlySpan<byte> command);
}
