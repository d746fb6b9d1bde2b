using HotStuff.Client;
using HotStuff.Typed;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>
/// An idle chain has no blocks, so each host submits a command when a timer or a version upgrade is due. One honest host suffices.
/// A host also submits one if its replica holds abandoned commands, so that a Byzantine leader cannot keep their block for later.
/// </summary>
internal sealed class Ticker(ReplicaService service, TypedClient client, ILoggerFactory loggers) : BackgroundService
{
    // Random pauses usually let one host submit first, so the others do not need to.
    private const int MinPauseMs = 50;
    private const int MaxPauseMs = 300;

    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);

    private long _reportedAt = TimeProvider.System.GetTimestamp();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await TickAsync(stoppingToken);
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            // A host that is disposed without being stopped would otherwise log this as a failure.
        }
    }

    private async Task TickAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(Random.Shared.Next(MinPauseMs, MaxPauseMs), stoppingToken);
            if (!await NeedsTickAsync())
                continue;

            try
            {
                await client.TickAsync(stoppingToken);
            }
            catch (HotStuffClientException failure) when (failure.Reason is ClientFailure.Denied or ClientFailure.WrongChain)
            {
                loggers.CreateLogger(HostedReplica.LogCategory).CannotTick(failure.Message);
                await Task.Delay(AfterFailure, stoppingToken);
            }
            catch (HotStuffClientException)
            {
                // The replica reports outages itself.
            }
        }
    }

    private async Task<bool> NeedsTickAsync()
    {
        if (service.Replica?.Node is not { } node || service.Typed is not { } machine)
            return false;
        if (machine.NeedsTick(TimeProvider.System.GetUtcNow(), node.Configuration.StateMachineVersion))
            return true;
        if (TimeProvider.System.GetElapsedTime(_reportedAt) < ReportInterval)
            return false;
        _reportedAt = TimeProvider.System.GetTimestamp();
        return await service.ReportAsync() is { Protocol.HasAbandonedCommands: true };
    }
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
            log.RequestFailed(exception, request, MaxPerMinute);
    }
}
