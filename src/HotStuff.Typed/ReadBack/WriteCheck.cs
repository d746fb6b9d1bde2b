namespace HotStuff.Typed;

/// <summary>Fails the write of a row or timer that would not be read back the same. Before typed format 4, it only warns.</summary>
internal sealed class WriteCheck(TypedStateMachine machine)
{
    private readonly HashSet<StoredType> _reported = [];

    /// <summary>Gets the first problem of each type, on a chain whose responses must stay as they are.</summary>
    public Action<string>? Warn { get; set; }

    /// <exception cref="InvalidOperationException">The value would not survive storage.</exception>
    public void Check(object? value, ReadOnlySpan<byte> json, StoredType type)
    {
        if (machine.IsFormat4)
        {
            if (RoundTrip.Problem(value, json, type) is { } problem)
                throw new InvalidOperationException($"{problem}.");
        }
        else if (Warn is not null && !_reported.Contains(type) && ProblemOrFailure(value, json, type) is { } problem)
        {
            _reported.Add(type);
            Warn(problem);
        }
    }

    private static string? ProblemOrFailure(object? value, ReadOnlySpan<byte> json, StoredType type)
    {
        try
        {
            return RoundTrip.Problem(value, json, type);
        }
        catch (Exception exception)
        {
            // Older replicas do not run the check, so no failure of it may reach the command.
            return $"{RecordTypes.NameOf(type.Json.Type)} cannot be read back: {exception.Message}";
        }
    }
}
