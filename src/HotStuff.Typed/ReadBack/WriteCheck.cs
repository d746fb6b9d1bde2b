namespace HotStuff.Typed;

/// <summary>Fails the write of a row or timer that would not be read back the same. Before typed format 4, it only warns.</summary>
internal sealed class WriteCheck(TypedStateMachine machine)
{
    private readonly HashSet<StoredType> _reported = [];

    /// <summary>Gets the first doubt about each type, on a chain whose responses must stay as they are.</summary>
    public Action<string>? Warn { get; set; }

    /// <exception cref="InvalidOperationException">The value would not survive storage.</exception>
    public void Check(object? value, ReadOnlySpan<byte> json, StoredType type, bool hasInvalidText)
    {
        if (machine.IsFormat4)
        {
            if (RoundTrip.Problem(value, json, type, hasInvalidText) is { } problem)
                throw new InvalidOperationException($"{problem}.");
        }
        else if (Warn is not null && !_reported.Contains(type) && DoubtAbout(value, type, hasInvalidText) is { } doubt)
        {
            _reported.Add(type);
            Warn(RecordTypes.NameOf(type.Json.Type) + doubt);
        }
    }

    // Older replicas do not run the check, so it must not run the service's code, and no failure of it may reach the command.
    private static string? DoubtAbout(object? value, StoredType type, bool hasInvalidText)
    {
        try
        {
            return hasInvalidText ? RoundTrip.InvalidText : type.DoubtAbout(value);
        }
        catch (Exception exception)
        {
            return $" cannot be checked: {exception.Message}";
        }
    }
}
