namespace HotStuff.Simulation;

/// <summary>An invariant of docs/internals/protocol.md does not hold. The message starts with its name.</summary>
internal sealed class InvariantBrokenException : Exception
{
    /// <summary>Reports a violation.</summary>
    public InvariantBrokenException(string message)
        : base(message)
    {
    }

    /// <summary>Reports a violation and its cause.</summary>
    public InvariantBrokenException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Reports a violation of the named invariant.</summary>
    public InvariantBrokenException(string invariant, string what)
        : base($"{invariant}: {what}") => Invariant = invariant;

    /// <summary>The invariant's name, or empty.</summary>
    public string Invariant { get; } = "";
}
