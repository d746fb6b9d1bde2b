namespace HotStuff.Operator;

/// <summary>A command's validated arguments.</summary>
public sealed class CommandArguments
{
    private readonly Dictionary<CommandOption, string> _values;

    private CommandArguments(Dictionary<CommandOption, string> values, string? operand)
    {
        _values = values;
        Operand = operand;
    }

    /// <summary>The positional argument, or null.</summary>
    public string? Operand { get; }

    /// <summary>Parses the words after a command's name. The palette's name is for messages.</summary>
    /// <exception cref="CommandProblemException">The arguments are invalid.</exception>
    public static CommandArguments Parse(string palette, OperatorCommand command, ReadOnlySpan<string> words)
    {
        ArgumentNullException.ThrowIfNull(command);
        var values = new Dictionary<CommandOption, string>();
        string? operand = null;
        for (var i = 0; i < words.Length; i++)
        {
            var parts = words[i].StartsWith('-') ? words[i].Split('=', 2) : [words[i]];
            if (command.Options.FirstOrDefault(option => option.IsNamed(parts[0])) is { } option)
            {
                if (option.Value is null && parts.Length > 1)
                    throw CommandProblemException.Usage($"{option.Name} takes no value");
                if (option.Value is not null && parts.Length == 1 && i + 1 == words.Length)
                    throw CommandProblemException.Usage($"{option.Name} needs its {option.Value}");
                values[option] = option.Value is null ? "" : parts.Length > 1 ? parts[1] : words[++i];
            }
            else if (command.Operand is not null && operand is null && !words[i].StartsWith('-'))
            {
                operand = command.Choices.Count == 0 ? words[i] : Words.Find(words[i], command.Choices)
                    ?? throw CommandProblemException.Usage(
                        $"{command.Operand} is '{words[i]}'; allowed: {string.Join(", ", command.Choices)}");
            }
            else
            {
                throw CommandProblemException.Usage($"'{words[i]}' is not an argument of '{palette} {command.Name}'; {Allowed(command)}");
            }
        }

        if (command.NeedsOperand && operand is null)
            throw CommandProblemException.Usage($"'{palette} {command.Name}' needs {command.Operand}");
        return command.Options.FirstOrDefault(option => option.IsRequired && !values.ContainsKey(option)) is { } missing
            ? throw CommandProblemException.Usage($"'{palette} {command.Name}' needs {missing.Written}")
            : new CommandArguments(values, operand);
    }

    /// <summary>Whether an option is given.</summary>
    public bool Has(CommandOption option) => _values.ContainsKey(option);

    /// <summary>An option's value, or null.</summary>
    public string? Text(CommandOption option) => _values.GetValueOrDefault(option);

    /// <summary>An option's integer value, or <paramref name="otherwise"/> if absent.</summary>
    /// <exception cref="CommandProblemException">It is not an integer within the inclusive bounds.</exception>
    public int Number(CommandOption option, int otherwise, int least, int most)
    {
        if (Text(option) is not { } text)
            return otherwise;
        return Units.TryParseInteger(text, out var number, out _) && number >= least && number <= most
            ? (int)number
            : throw CommandProblemException.Usage($"{option.Name} is '{text}'; allowed: a whole number from {least} to {most}");
    }

    private static string Allowed(OperatorCommand command)
    {
        string[] taken =
            [.. command.Options.Select(option => option.Written), .. command.Operand is { } operand ? (string[])[operand] : []];
        return taken.Length == 0 ? "it takes none" : $"allowed: {string.Join(", ", taken)}";
    }
}
