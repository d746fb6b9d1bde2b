namespace HotStuff.Operator;

/// <summary>A failed command. The one-line message names the given and the allowed input.</summary>
public sealed class CommandProblemException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public CommandProblemException(string message, bool isUsage = false)
        : base(message)
    {
        IsUsage = isUsage;
    }

    /// <summary>Whether the syntax was wrong, rather than the execution failing.</summary>
    public bool IsUsage { get; }

    internal static CommandProblemException Usage(string message) => new(message, isUsage: true);
}
