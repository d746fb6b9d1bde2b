using System.Text;

namespace HotStuff.Offline;

/// <summary>How a service's program reports to the command that runs it: by marked lines among its own on standard error.</summary>
internal static class ProgramChannel
{
    /// <summary>Names the file in which the program marks its <see cref="StateMachine.RunningRequest"/> for the command.</summary>
    public const string RunningVariable = "HOTSTUFF_RUNNING_FILE";

    public const string Progress = "hotstuff-progress: ";
    public const string Failure = "hotstuff-failure: ";

    /// <summary>Writes a line in UTF-8, whatever the encoding of the program's console.</summary>
    public static void WriteLine(string line)
    {
        using var errors = Console.OpenStandardError();
        errors.Write(Encoding.UTF8.GetBytes(line + Environment.NewLine));
    }

    /// <summary>The text after a mark, or null. The program may have begun a line of its own before the mark.</summary>
    public static string? After(string mark, string line) => line.Split(mark, 2) is [_, var text] ? text : null;
}
