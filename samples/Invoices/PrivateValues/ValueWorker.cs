using HotStuff;
using HotStuff.Typed;
using Microsoft.Data.Sqlite;

namespace PrivateValues;

/// <summary>Polls the chain, keeps this member's contact published, and starts the <see cref="Reconciler"/> after a change.</summary>
internal sealed class ValueWorker(
    TypedClient chain, ValueStore store, ValueServer server, Reconciler reconciler, TimeProvider clock, ILogger<ValueWorker> log)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    // Each sender has its own pass, so a slow sender delays only its own values.
    private readonly Dictionary<string, (Peer Sender, long Start, Task<TimeSpan> Interval)> _passes = [];
    private Contact _contact = null!;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        _contact = await server.StartAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            using var timer = new PeriodicTimer(PollInterval, clock);
            while (await timer.WaitForNextTickAsync(stoppingToken))
                await PollAsync(stoppingToken);
        }
        finally
        {
            await Task.WhenAll(_passes.Values.Select(pass => pass.Interval));
        }
    }

    private async Task PollAsync(CancellationToken stopping)
    {
        try
        {
            // This needs no chain, so it also works in an outage, and for a member that was removed.
            store.DeleteExpired(clock.GetUtcNow());
            var (self, peers) = await chain.ReadAsync(new GetPeers(), stopping);
            server.Admit(peers);
            foreach (var sender in peers.UnionBy(store.Senders().Select(id => new Peer(id, id)), peer => peer.Id))
            {
                if (!_passes.TryGetValue(sender.Id, out var last)
                    || (last.Interval.IsCompleted && (last.Sender != sender || clock.GetElapsedTime(last.Start) >= await last.Interval)))
                {
                    _passes[sender.Id] = (sender, clock.GetTimestamp(), ReconcileAsync(self, sender, stopping));
                }
            }

            // This also replaces a contact that a restore has brought back, or that a thief of the member's key has published.
            if (!peers.Any(peer => peer.Id == self && peer.Contact == _contact))
                await chain.SendAsync(new PublishContact(_contact), cancellationToken: stopping);
        }
        catch (Exception failure) when (failure is HotStuffException or SqliteException)
        {
            log.LogWarning("Private values are not synchronized: {Problem}", failure.Message);
        }
    }

    /// <summary>Returns the time until the next pass, if nothing changes.</summary>
    private async Task<TimeSpan> ReconcileAsync(string self, Peer sender, CancellationToken stopping)
    {
        PassResult result;
        try
        {
            result = await reconciler.RunAsync(self, sender, stopping);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested)
        {
            // Nothing that a sender does may stop the host, which also runs a replica.
            result = new(IsComplete: false, failure is HotStuffException or SqliteException ? failure.Message : failure.GetType().Name);
        }

        if (result.Problem is null)
            return result.IsComplete ? IdleInterval : TimeSpan.Zero;
        log.LogWarning("Private values of {Sender} are not synchronized: {Problem}", sender.Name, result.Problem);
        return RetryInterval;
    }
}
