namespace HotStuff.Operator;

/// <summary>Finds and runs commands. Palette names must be unique.</summary>
internal sealed class CommandCatalog(IReadOnlyList<ICommandPalette> palettes)
{
    /// <summary>The palettes.</summary>
    public IReadOnlyList<ICommandPalette> Palettes { get; } = [.. palettes.OrderBy(palette => palette.Name, StringComparer.Ordinal)];

    /// <summary>Parses a palette name, a command name and arguments.</summary>
    /// <exception cref="CommandProblemException">The command is unknown, or its arguments are invalid.</exception>
    public (OperatorCommand Command, CommandArguments Arguments) Find(IReadOnlyList<string> words)
    {
        var names = string.Join(", ", Palettes.Select(known => known.Name));
        if (words.Count == 0)
            throw CommandProblemException.Usage($"a command is needed; it begins with one of {names}");
        var palette = Palettes.FirstOrDefault(known => known.Name == words[0])
            ?? throw CommandProblemException.Usage($"'{words[0]}' is not a command; allowed: {names}");
        var further = words.Skip(1).ToArray();
        var command = palette.Commands.FirstOrDefault(known =>
                known.Name.Split(' ') is var name && further.Take(name.Length).SequenceEqual(name, StringComparer.Ordinal))
            ?? throw CommandProblemException.Usage(further.Length == 0
                ? $"'{palette.Name}' needs a command; allowed: {NamesOf(palette)}"
                : $"'{palette.Name} {further[0]}' is not a command; allowed after '{palette.Name}' are {NamesOf(palette)}");
        return (command, CommandArguments.Parse(palette.Name, command, further.AsSpan(command.Name.Split(' ').Length)));
    }

    /// <summary>Runs a command given as palette name, command name and arguments. Changes are logged with the caller.</summary>
    /// <exception cref="CommandProblemException">The command is unknown, has invalid arguments, or fails.</exception>
    public async Task<CommandAnswer> RunAsync(
        IReadOnlyList<string> words, OperatorContext context, string caller, CancellationToken cancellation)
    {
        var (command, arguments) = Find(words);
        // Log changes. A command whose operand is omitted only shows the current value, so it is not logged.
        if (command.Changes && (command.Operand is null || arguments.Operand is not null))
            context.Log.Note($"operator at {caller}: {ResultText.Clean(string.Join(' ', words))}");
        return await command.Handler(context, arguments, cancellation);
    }

    private static string NamesOf(ICommandPalette palette) => string.Join(", ", palette.Commands.Select(command => command.Name));
}

/// <summary>The palettes of a node.</summary>
internal static class OperatorPalettes
{
    /// <summary>All palettes.</summary>
    public static IReadOnlyList<ICommandPalette> All { get; } =
    [
        new ActorPalette(), new ClusterPalette(), new EpochPalette(), new HotStuffPalette(), new InspectPalette(), new LogPalette(),
        new RemotePalette(),
    ];

    /// <summary>The full catalog.</summary>
    public static CommandCatalog Catalog { get; } = new(All);

    /// <summary>The catalog of a process without a replica.</summary>
    public static CommandCatalog WithoutReplica { get; } =
        new([new ActorPalette(), new ClusterPalette(), new LogPalette(), new ProcessPalette(), new RemotePalette()]);

    internal static OperatorCommand Command(string name, string description, CommandHandler handler, params CommandOption[] options) =>
        new() { Name = name, Description = description, Handler = handler, Options = options };

    internal static OperatorCommand Command(
        string name, string description, Func<OperatorContext, CommandArguments, CommandAnswer> handler, params CommandOption[] options) =>
        Command(name, description, (context, arguments, _) => Task.FromResult(handler(context, arguments)), options);

    internal static OperatorCommand Command(string name, string description, Func<OperatorContext, CommandAnswer> handler) =>
        Command(name, description, (context, _) => handler(context));
}
