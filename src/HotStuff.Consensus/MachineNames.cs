using System.Text;

namespace HotStuff.Consensus;

/// <summary>The names by which chains and data directories identify their state machine.</summary>
internal static class MachineNames
{
    public const string KeyValue = "kv";
    public const string Events = "events";

    // Kinds of state machines. Data directories and older chains have them in place of a name, and then admit any class.
    public const string Typed = "typed";
    public const string Stored = "stored";
    public const string Other = "other";

    public const int MaxLength = 32;
    public const string Allowed = "1 to 32 lower-case letters, digits, dots and hyphens";

    private const int HashLength = 8;

    /// <summary>The default name, such as <c>auction-house</c>. Chains store it, so this mapping must never change.</summary>
    /// <remarks>It ignores namespaces and enclosing classes, so a class can move. A hash stands for whatever a name cannot hold.</remarks>
    public static string Of(Type machine)
    {
        var written = WordsOf(machine);
        if (IsValid(written) && IsChosen(written))
            return written;
        var readable = string.Concat(written.Where(char.IsAscii).Take(MaxLength - HashLength - 1)).Trim('-', '.');
        var hash = Convert.ToHexStringLower(Digest.Of(Encoding.UTF8.GetBytes(written)).ToArray())[..HashLength];
        return readable.Length == 0 ? hash : $"{readable}-{hash}";
    }

    public static bool IsValid(string? name) =>
        name is { Length: > 0 and <= MaxLength } && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-');

    public static bool IsBuiltIn(string? name) => name is KeyValue or Events;

    /// <summary>Whether the name is that of an application, and not built in or a kind.</summary>
    public static bool IsChosen(string name) => !IsBuiltIn(name) && !IsKind(name);

    /// <summary>Whether a state machine may run where one, or none, is expected. It may choose a name later.</summary>
    public static bool Fits(string? expected, string actual) =>
        expected is null || expected == actual || (IsKind(expected) && IsChosen(actual));

    /// <summary>Says which program has this state machine.</summary>
    public static string ProgramOf(string name) =>
        IsBuiltIn(name) ? $"hotstuff with --machine {name}" : $"the service's program, whose StateMachineName is '{name}'";

    /// <summary>Says what to do about a program whose state machine has another name than <paramref name="expected"/>.</summary>
    public static string Advice(string expected, string actual) => IsChosen(expected) && IsChosen(actual)
        ? "use the service's own program. If you have only renamed its class, add this line to the class (without override in a plain "
            + $"IStateMachine): public override string StateMachineName => \"{expected}\";"
        : $"use {ProgramOf(expected)}";

    private static bool IsKind(string name) => name is Typed or Stored or Other;

    // Only ASCII changes its case, because the runtime's Unicode tables may differ between replicas.
    private static string WordsOf(Type type)
    {
        // The compiler appends the number of type parameters, and puts a hash of the file's path before a file-local class.
        var name = type.Name.Split('`')[0];
        if (name.StartsWith('<'))
            name = name.Split('>')[^1].Split("__", 2)[^1];
        var words = new StringBuilder();
        for (var i = 0; i < name.Length; i++)
        {
            var startsWord = i > 0 && char.IsAsciiLetterUpper(name[i]) && name[i - 1] != '_'
                && (!char.IsAsciiLetterUpper(name[i - 1]) || (i + 1 < name.Length && char.IsAsciiLetterLower(name[i + 1])));
            words.Append(startsWord ? "-" : "").Append(name[i] switch
            {
                >= 'A' and <= 'Z' => (char)(name[i] - 'A' + 'a'),
                (>= 'a' and <= 'z') or (>= '0' and <= '9') or > '\x7f' => name[i],
                _ => '-',
            });
        }

        return string.Join('.', type.GenericTypeArguments.Select(WordsOf).Prepend(words.ToString()));
    }
}
