using System.Net.Sockets;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>An error that the user can fix. The process exits with a one-line message and no stack trace.</summary>
internal sealed class ProblemException(string message, int exitCode = ExitCode.Failed, Exception? inner = null) : Exception(message, inner)
{
    public ProblemException(string message, Exception inner)
        : this(message, CommandLine.ExitCode.Failed, inner)
    {
    }

    public int ExitCode => exitCode;

    /// <summary>The message should state the given and allowed values.</summary>
    public static ProblemException Usage(string message) => new(message, CommandLine.ExitCode.BadUsage);
}

/// <summary>The exit codes. Scripts depend on them.</summary>
internal static class ExitCode
{
    public const int Ok = 0;

    /// <summary>A check or operation failed, or the run was interrupted.</summary>
    public const int Failed = 1;

    /// <summary>Bad usage or configuration. One line names the key or option, its value and the allowed values.</summary>
    public const int BadUsage = 2;
}

/// <summary>The error message and exit code of a failed command.</summary>
internal sealed record Ending(string Reason, int ExitCode)
{
    /// <summary>Maps an expected exception; null for a bug, which needs its stack trace.</summary>
    public static Ending? Of(Exception problem) => problem switch
    {
        ProblemException known => new(known.Message, known.ExitCode),
        StateMachine.InspectionException view =>
            new(view.Message, view.IsUsage ? CommandLine.ExitCode.BadUsage : CommandLine.ExitCode.Failed),
        ConfigurationProblemException or SettingsException => new(problem.Message, CommandLine.ExitCode.BadUsage),
        StoreException { IsWrongDirectory: true } => new($"hotstuff.data-directory: {problem.Message}", CommandLine.ExitCode.BadUsage),
        // Scripts pass unset variables as empty arguments.
        ArgumentException { ParamName: "path" } => new($"a path is empty or invalid: {problem.Message}", CommandLine.ExitCode.BadUsage),
        HotStuffClientException or StoreException or SocketException or HsmException or Consensus.AbandonedStateException =>
            new(problem.Message, CommandLine.ExitCode.Failed),
        _ when FileErrors.Is(problem) => new(FileErrors.Describe(problem), CommandLine.ExitCode.Failed),
        _ => null,
    };
}
