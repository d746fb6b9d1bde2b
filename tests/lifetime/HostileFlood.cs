using HotStuff.Client;

namespace Settlement;

/// <summary>Floods the chain with junk under the member's own grant, so that every replica has to order, execute and archive it.</summary>
internal sealed class HostileFlood(IHotStuffClient client) : BackgroundService
{
    // At most 800 commands/s, because all replicas share one machine, and the audit replays every command.
    private const int Lanes = 4;
    private const int BurstCommands = 100;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly byte[] Junk = "flood"u8.ToArray();

    /// <summary>Whether an epoch command is running: see owners.sh.</summary>
    public static bool IsDue => File.Exists(Environment.GetEnvironmentVariable("ATTACK_FILE"));

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Enumerable.Range(0, Lanes).Select(lane => RunLaneAsync(lane, stoppingToken)));

    private async Task RunLaneAsync(int lane, CancellationToken stopping)
    {
        await Task.Delay(Interval * lane / Lanes, stopping);
        using var pace = new PeriodicTimer(Interval);
        while (await pace.WaitForNextTickAsync(stopping))
        {
            if (!IsDue)
                continue;
            try
            {
                await Task.WhenAll(Enumerable.Range(0, BurstCommands).Select(_ => client.SubmitAsync(Junk, stopping).AsTask()));
                Console.WriteLine($"flooded the chain with {BurstCommands} commands");
            }
            catch (HotStuffClientException failure)
            {
                Console.WriteLine($"a flood has failed: {failure.Message}");
            }
        }
    }
}
