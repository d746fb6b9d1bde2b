using System.Net;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>This library's log messages.</summary>
internal static partial class ReplicaMessages
{
    [LoggerMessage(1, LogLevel.Information, "ready: {Chain}, pid {Pid}, clients on {Address}")]
    public static partial void Ready(this ILogger log, string chain, int pid, string address);

    [LoggerMessage(2, LogLevel.Information, "page, health and metrics on {Address}")]
    public static partial void PageServed(this ILogger log, Uri address);

    [LoggerMessage(3, LogLevel.Information, "operator commands on {Address}")]
    public static partial void CommandsServed(this ILogger log, IPEndPoint address);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "operator commands are accepted from other machines without TLS, so eavesdroppers can read the token: "
        + "set hotstuff.commands.certificate-file")]
    public static partial void CommandsInTheClear(this ILogger log);

    [LoggerMessage(5, LogLevel.Information, "{Line}")]
    public static partial void OperatorNote(this ILogger log, string line);

    [LoggerMessage(6, LogLevel.Warning, "hotstuff.log-file has no effect here: the host's loggers decide where the log goes")]
    public static partial void LogFileIgnored(this ILogger log);

    [LoggerMessage(7, LogLevel.Warning, "the replica did not stop within the host's shutdown timeout")]
    public static partial void StillStopping(this ILogger log);

    [LoggerMessage(8, LogLevel.Critical, "replica {Replica} stopped, and the host with it: {Reason}")]
    public static partial void Failed(this ILogger log, string replica, string reason);

    [LoggerMessage(60, LogLevel.Error, "replica {Replica} stopped: {Reason}")]
    public static partial void HasFailed(this ILogger log, string replica, string reason);

    [LoggerMessage(9, LogLevel.Critical, "cannot start: {Reason}")]
    public static partial void CannotStart(this ILogger log, string reason);

    [LoggerMessage(10, LogLevel.Warning, "{Line}")]
    public static partial void WaitsForSigner(this ILogger log, string line);

    [LoggerMessage(11, LogLevel.Warning, "{Line}", EventName = "CertificateProblem")]
    public static partial void CredentialProblem(this ILogger log, string line);

    [LoggerMessage(12, LogLevel.Information, "{Line}", EventName = "CertificateRenewed")]
    public static partial void CredentialRenewed(this ILogger log, string line);

    [LoggerMessage(14, LogLevel.Error, "{Request} failed and changed nothing; at most {Most} such failures a minute are logged")]
    public static partial void RequestFailed(this ILogger log, Exception exception, string request, int most);

    [LoggerMessage(30, LogLevel.Warning, "a row or timer was written that typed format 4 may reject: {Problem}")]
    public static partial void StoredWithLoss(this ILogger log, string problem);

    [LoggerMessage(15, LogLevel.Warning, "this host cannot run the timers of an idle chain: {Reason}")]
    public static partial void CannotTick(this ILogger log, string reason);

    [LoggerMessage(
        16,
        LogLevel.Warning,
        "operator commands are off, because port {Port} is in use, perhaps by Petabridge.Cmd: "
        + "set HotStuff:Commands:Port (hotstuff.commands.port) to a free port")]
    public static partial void CommandPortInUse(this ILogger log, int port);

    [LoggerMessage(61, LogLevel.Error, "the subscriber has failed, and continues in {Seconds} s")]
    public static partial void SubscriberFailed(this ILogger log, Exception exception, double seconds);

    [LoggerMessage(62, LogLevel.Information, "the subscriber gets all rows, because {Reason}")]
    public static partial void CopyReset(this ILogger log, string reason);

    [LoggerMessage(63, LogLevel.Warning, "the subscriber skips a private value of {Sender}: {Reason}")]
    public static partial void ValueSkipped(this ILogger log, string sender, string reason);

    [LoggerMessage(53, LogLevel.Warning, "a caller of the web API was refused, because {Reason}")]
    public static partial void CallerRefused(this ILogger log, string reason);

    [LoggerMessage(52, LogLevel.Debug, "the body of a request cannot be read")]
    public static partial void BodyUnreadable(this ILogger log, Exception exception);

    [LoggerMessage(27, LogLevel.Information, "listening for HTTP on {Addresses}")]
    public static partial void HttpBound(this ILogger log, string addresses);

    [LoggerMessage(28, LogLevel.Information, "the HTTP gateway requires the token in {File}")]
    public static partial void GatewayToken(this ILogger log, string file);

    [LoggerMessage(
        30,
        LogLevel.Warning,
        "the chain's history has changed: epoch {Epoch} began with a salvage or a restore, so completed commands may be lost")]
    public static partial void HistoryChanged(this ILogger log, long epoch);
}
