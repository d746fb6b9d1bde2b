namespace HotStuff.CommandLine;

/// <summary>An error that the user can fix. Ends the program with one line and no stack trace.</summary>
internal sealed class ProblemException : Exception
{
    public ProblemException(string message, int exitCode = CommandLine.ExitCode.Failed)
        : base(message)
    {
        ExitCode = exitCode;
    }

    public ProblemException(string message, Exception inner)
        : base(message, inner)
    {
        ExitCode = CommandLine.ExitCode.Failed;
    }

    public int ExitCode { get; }

    /// <summary>The message should state the given and allowed values.</summary>
    public static ProblemException Usage(string message) => new(message, CommandLine.ExitCode.BadUsage);
}
