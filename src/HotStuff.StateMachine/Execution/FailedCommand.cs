namespace HotStuff.StateMachine;

/// <summary>
/// Attaches a command's position in the chain to its exception. The exception keeps its type, which applications may catch.
/// </summary>
internal static class FailedCommand
{
    private const string Key = "HotStuff.Command";

    public static void Note(Exception exception, in CommandContext context) =>
        exception.Data[Key] = $"command {context.Position} of the block at height {context.Height.Number}";

    /// <summary>
    /// Returns one line with the command's position and the remedy; null unless the exception was thrown by <c>Apply</c>.
    /// </summary>
    public static string? Explain(Exception exception) => exception.Data[Key] is string place
        ? $"Apply threw {exception.GetType().Name} at {place}: "
            + $"{exception.GetBaseException().Message.ReplaceLineEndings(" ").TrimEnd('.')}. Nothing is lost, but every restart executes "
            + "the command again. If all replicas stopped there, install a binary on all of them that returns an error for this command; "
            + "otherwise compare this replica's binary and machine with the others. "
            + "See \"The state machine throws\" in docs/operate/faulty-rules.md"
        : null;
}
