using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>A replica announces its address until the others accept it.</summary>
public sealed class AddressAnnouncerTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task The_announcer_keeps_retrying_and_stops_cleanly_when_the_epoch_file_is_missing()
    {
        var (genesis, keys) = KeyGenerator.Create("test", 4);
        using var attempts = new SemaphoreSlim(0);
        using var stop = new CancellationTokenSource();
        var options = new ClientOptions { Genesis = genesis, EpochFile = "/nowhere/next.json", TimeProvider = new Haste() };
        var addresses = new NodeAddresses(_ => null, TimeProvider.System);
        var running = new AddressAnnouncer(() => options, () => Task.FromResult(false), Notice, addresses).RunAsync(stop.Token);

        Assert.True(await attempts.WaitAsync(Bound));
        Assert.True(await attempts.WaitAsync(Bound));
        await stop.CancelAsync();
        await running;

        AddressNotice Notice()
        {
            attempts.Release();
            return AddressNotice.Create(keys[0].CreateSigner(), genesis.ChainId, genesis.Validators[0].Address, DateTimeOffset.UnixEpoch);
        }
    }

    /// <summary>Every timer fires immediately.</summary>
    private sealed class Haste : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
