namespace HotStuff.Typed;

/// <summary>Warns of a row or timer that may not be read back the same, where the typed format cannot fail its write.</summary>
internal sealed class LossyWrites
{
    private readonly HashSet<StoredType> _reported = [];

    /// <summary>Gets the first doubt about each type, on a chain whose responses must stay as they are.</summary>
    public Action<string>? Warn { get; set; }

    public void Check(object? value, StoredType type, bool hasInvalidText)
    {
        if (Warn is not null && !_reported.Contains(type) && DoubtAbout(value, type, hasInvalidText) is { } doubt)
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
