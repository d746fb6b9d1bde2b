using HotStuff.Client;
using HotStuff.Typed;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Runs the <see cref="TickLoop"/> of a host.</summary>
internal sealed class Ticker(ReplicaService service, TypedClient client, ILoggerFactory loggers) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            var loop = new TickLoop(
                client, IsDue, HasAbandonedCommandsAsync, problem => loggers.CreateLogger(HostedReplica.LogCategory).CannotTick(problem));
            await loop.RunAsync(stoppingToken);
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            // A host that is disposed without being stopped would otherwise log this as a failure.
        }
    }

    // A node that does not vote may lag for long, and would keep submitting commands for timers that have fired.
    private ReplicaNode? Validator =>
        service.Replica?.Node is { } node && node.Configuration.Committee.Contains(node.Self) && !IsOfOtherChain(node) ? node : null;

    private bool IsOfOtherChain(ReplicaNode node) =>
        ClientCapabilities.Of(client.Client).Reconnecting is { Options.Genesis: var genesis } && genesis.ChainId != node.Genesis.ChainId;

    private bool IsDue(DateTimeOffset now) =>
        Validator is { } node && service.Typed is { } machine && machine.Due.NeedsTick(now, node.Configuration.StateMachineVersion);

    private async Task<bool> HasAbandonedCommandsAsync() =>
        Validator is not null && service.Typed is not null && await service.ReportAsync() is { Protocol.HasAbandonedCommands: true };
}

/// <summary>Logs the exceptions of commands and queries. Any client can cause them, so logging is rate-limited.</summary>
internal sealed class TypedFailures(ILogger log)
{
    private const int MaxPerMinute = 10;

    private long _since = TimeProvider.System.GetTimestamp();
    private int _logged;

    public void Add(string request, Exception exception)
    {
        if (TimeProvider.System.GetElapsedTime(_since).TotalMinutes >= 1)
            (_since, _logged) = (TimeProvider.System.GetTimestamp(), 0);
        if (_logged++ < MaxPerMinute)
            log.RequestFailed(LoggedException.Of(exception), PlainText.Of(request), MaxPerMinute);
    }
}
