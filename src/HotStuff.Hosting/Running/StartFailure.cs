using HotStuff.Crypto;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Turns an uncaught failure of the host into one line and an exit code, instead of a core dump.</summary>
internal sealed class StartFailure(ILoggerFactory loggers, LogLevelOverride filters)
{
    // As in hotstuff node: tells service managers that restarting will not help.
    private const int ExitCodeOfSettings = 2;
    private const int ExitCodeOfOthers = 1;

    /// <summary>Logs the failure. The caller throws it.</summary>
    public void Tell(HotStuffException problem)
    {
        var log = loggers.CreateLogger(HostedReplica.LogCategory);
        var isLogged = log.IsEnabled(LogLevel.Critical);
        log.CannotStart(problem.Message);
        filters.SilenceHost();
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (!Is(problem, unhandled.ExceptionObject))
                return;
            if (!isLogged)
                Console.Error.WriteLine(problem.Message);
            // Flush asynchronous loggers.
            loggers.Dispose();
            Environment.Exit(problem is SettingsException or ConfigurationProblemException ? ExitCodeOfSettings : ExitCodeOfOthers);
        };
    }

    /// <summary>
    /// Makes a stop during startup a clean exit. The services that start after the replica, such as the web server, throw because their
    /// start is canceled, and the host passes that exception on to the program.
    /// </summary>
    public void ExpectCancellation()
    {
        filters.SilenceHost();
        ExitOn<OperationCanceledException>();
    }

    /// <summary>The host has logged the failure of a background service, and throws it again when it has stopped.</summary>
    public void ExpectFailedWorker()
    {
        OwnProcess.FailAtExit();
        ExitOn<Exception>();
    }

    private static bool Is(HotStuffException problem, object? thrown) =>
        thrown == problem || (thrown is AggregateException { InnerExceptions: [var only] } && Is(problem, only));

    private void ExitOn<TException>() => AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
    {
        if (unhandled.ExceptionObject is not TException)
            return;
        loggers.Dispose();
        Environment.Exit(Environment.ExitCode);
    };
}
