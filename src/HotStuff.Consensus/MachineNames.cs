namespace HotStuff.Consensus;

/// <summary>The names by which chains and data directories identify their state machine.</summary>
internal static class MachineNames
{
    public const string KeyValue = "kv";
    public const string Events = "events";

    // A state machine that does not name itself has the name of its kind. A class name would change with a refactoring.
    public const string Typed = "typed";
    public const string Stored = "stored";
    public const string Other = "other";

    public const int MaxLength = 32;
    public const string Allowed = "1 to 32 lower-case letters, digits, dots and hyphens";

    public static bool IsValid(string? name) =>
        name is { Length: > 0 and <= MaxLength } && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-');

    public static bool IsBuiltIn(string? name) => name is KeyValue or Events;

    /// <summary>Whether an application has chosen the name.</summary>
    public static bool IsChosen(string name) => !IsBuiltIn(name) && !IsKind(name);

    /// <summary>Whether a state machine may run where one, or none, is expected. It may choose a name later.</summary>
    public static bool Fits(string? expected, string actual) =>
        expected is null || expected == actual || (IsKind(expected) && IsChosen(actual));

    /// <summary>Says which program has this state machine.</summary>
    public static string ProgramOf(string name) =>
        IsBuiltIn(name) ? $"hotstuff with --machine {name}" : $"the service's program, whose StateMachineName is '{name}'";

    private static bool IsKind(string name) => name is Typed or Stored or Other;
}
