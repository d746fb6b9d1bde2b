using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Exchanges address notices over the peers' client ports while any link is down. This replica may have moved, and peers reject an unknown
/// address.
/// </summary>
internal sealed class AddressAnnouncer(
    Func<ClientOptions> options, Func<Task<bool>> isConnected, Func<AddressNotice> own, NodeAddresses addresses)
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    /// <summary>Receives the epochs that an exchange has verified starting from the genesis file.</summary>
    public Action<EpochChain>? EpochCertified { get; init; }

    /// <summary>A new epoch ends the backoff, because peers drop the notice of a key that it has replaced.</summary>
    public Func<Epoch> CurrentEpoch { get; init; } = () => Epoch.Genesis;

    public Func<int> Peers { get; init; } = () => 0;

    // An exchange connects to every replica, and links are also down while a cluster starts. So a large cluster waits longer.
    private TimeSpan FirstPause => Backoff.ForPeers(Peers(), Step).Max;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var (pause, epoch, time) = (FirstPause, CurrentEpoch(), options().TimeProvider);
        while (true)
        {
            for (var waited = TimeSpan.Zero; waited < pause; waited += Step)
            {
                await Task.Delay(Step, time, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (cancellation.IsCancellationRequested)
                    return;
                if (CurrentEpoch() != epoch)
                    (pause, epoch) = (FirstPause, CurrentEpoch());
            }

            if (await isConnected())
            {
                pause = FirstPause;
                continue;
            }

            await ExchangeAsync(cancellation);
            pause = new Backoff(Step, MaxPause).After(pause);
        }
    }

    private async Task ExchangeAsync(CancellationToken cancellation)
    {
        try
        {
            var (notices, epochs) = await HotStuffClient.ExchangeAddressesAsync(options(), [own()], AnswerBound, cancellation);
            EpochCertified?.Invoke(epochs);
            // Newest first, so that a replayed notice cannot use up a replica's next move.
            foreach (var notice in notices.OrderByDescending(notice => notice.Number))
                addresses.Take(notice);
        }
        catch (Exception exception) when (exception is HotStuffException or OperationCanceledException)
        {
            // No replica is up yet, an old epoch's file is gone, or the node is stopping.
        }
    }
}
