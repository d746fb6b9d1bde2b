using System.Net.Sockets;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>The error message and exit code of a failed command.</summary>
internal sealed record Ending(string Reason, int ExitCode)
{
    /// <summary>Maps an expected exception; null for a bug, which needs its stack trace.</summary>
    public static Ending? Of(Exception problem) => problem switch
    {
        ProblemException known => new(known.Message, known.ExitCode),
        ConfigurationProblemException or SettingsException => new(problem.Message, CommandLine.ExitCode.BadUsage),
        StoreException { IsWrongDirectory: true } => new($"hotstuff.data-directory: {problem.Message}", CommandLine.ExitCode.BadUsage),
        HotStuffClientException or StoreException or IOException or UnauthorizedAccessException or SocketException =>
            new(problem.Message, CommandLine.ExitCode.Failed),
        _ => null,
    };
}
