namespace HotStuff.Operator;

/// <summary>Executes a command.</summary>
/// <exception cref="CommandProblemException">It failed, or an argument is invalid.</exception>
public delegate Task<CommandAnswer> CommandHandler(OperatorContext context, CommandArguments arguments, CancellationToken cancellation);

/// <summary>One command of a palette.</summary>
public sealed record OperatorCommand
{
    /// <summary>Its name, one or more words: <c>show</c>, <c>timeout now</c>.</summary>
    public required string Name { get; init; }

    /// <summary>One line of help.</summary>
    public required string Description { get; init; }

    /// <summary>Accepted options.</summary>
    public IReadOnlyList<CommandOption> Options { get; init; } = [];

    /// <summary>Upper-case placeholder of the positional argument; null if there is none.</summary>
    public string? Operand { get; init; }

    internal bool NeedsOperand { get; init; }

    /// <summary>Allowed operands; empty allows any.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>Whether it changes state, and is therefore logged. Calls that omit the operand count as reads.</summary>
    public bool Changes { get; init; }

    /// <summary>The implementation.</summary>
    public required CommandHandler Handler { get; init; }

    /// <summary>The syntax after the palette's name: <c>down -a ADDRESS</c>, <c>level [LEVEL]</c>.</summary>
    public string Usage => string.Join(' ', [Name, .. WrittenOptions, .. WrittenOperand]);

    // More than four options would not fit on a line; the palette's help lists them.
    private IEnumerable<string> WrittenOptions => Options.Count > 4 ? ["[OPTION...]"] : Options.Select(option => option.Usage);

    private string[] WrittenOperand => Operand is null ? [] : NeedsOperand ? [Operand] : [$"[{Operand}]"];
}

/// <summary>An option of a command.</summary>
/// <param name="Name">Short form: <c>-a</c>.</param>
/// <param name="LongName">Long form: <c>--address</c>.</param>
/// <param name="Value">Upper-case placeholder; null for a flag.</param>
/// <param name="Description">One line of help.</param>
/// <param name="IsRequired">Whether it is mandatory.</param>
public sealed record CommandOption(string Name, string LongName, string? Value, string Description, bool IsRequired = false)
{
    /// <summary>The syntax, bracketed if optional: <c>[-d DEPTH]</c>.</summary>
    public string Usage => IsRequired ? Written : $"[{Written}]";

    /// <summary>The syntax without brackets.</summary>
    public string Written => Value is null ? Name : $"{Name} {Value}";

    /// <summary>Whether a word is the option's short or long name.</summary>
    public bool IsNamed(string word) => word == Name || word == LongName;
}
