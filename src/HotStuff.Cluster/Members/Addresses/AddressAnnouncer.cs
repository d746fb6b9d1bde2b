using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Exchanges address notices over the peers' client ports while any link is down. This replica may have moved, and peers reject an unknown
/// address.
/// </summary>
internal sealed class AddressAnnouncer(
    Func<ClientOptions> options, Func<Task<bool>> isConnected, Func<AddressNotice> own, NodeAddresses addresses)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    /// <summary>Receives the epochs that an exchange has verified starting from the genesis file.</summary>
    public Action<EpochChain>? EpochCertified { get; init; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var pause = FirstPause;
        while (true)
        {
            await Task.Delay(pause, options().TimeProvider, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (cancellation.IsCancellationRequested)
                return;
            if (await isConnected())
            {
                pause = FirstPause;
                continue;
            }

            await ExchangeAsync(cancellation);
            pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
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
