using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// A node's use of the <see cref="EpochMemory"/>. A node with data believes only its data directory. It writes the memory for the commands
/// on its machine, and for its own start with an empty data directory.
/// </summary>
internal static class NodeMemory
{
    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    public static bool HasData(NodeSettings settings) =>
        Directory.Exists(settings.DataDirectory) && Directory.EnumerateFileSystemEntries(settings.DataDirectory).Any();

    /// <summary>
    /// The genesis from which a node starts. Without data, it has the remembered epochs if the chain is running in them. Otherwise a
    /// restore may have given them up, and the node would wait for a state that nobody has.
    /// </summary>
    public static async Task<Genesis> RecallAsync(NodeSettings settings, Genesis genesis, CancellationToken cancellation)
    {
        var own = new EpochMemory(genesis, settings.DataDirectory);
        if (HasData(settings))
            return genesis.Remembering(own.Recall().Since(Epoch.Genesis));
        if (EpochMemory.KnownTo(genesis).Latest.Epoch.Number == genesis.Handovers.Length
            || await PeerDiscovery.AskWitnessedAsync(settings, genesis, cancellation) is not { } running)
        {
            return genesis;
        }

        // The node needs the same epochs if it restarts before it has caught up.
        if (settings.Durability != Durability.Memory)
            own.Remember(running);
        return genesis.Remembering(running.Since(Epoch.Genesis));
    }

    /// <summary>Remembers each epoch that the node enters, once f+1 validators are in it.</summary>
    public static async Task KeepAsync(NodeSettings settings, Genesis genesis, NodeEpochs epochs, CancellationToken cancellation)
    {
        if (EpochMemory.Of(genesis) is not { } memory)
            return;
        var (saved, pause) = (epochs.Now.Trusted, Pauses.First);
        EpochChain? witnessed = null;
        try
        {
            while (true)
            {
                await Task.Delay(pause, HostRuntime.Default.Time, cancellation);
                var known = epochs.Now;
                var current = known.Current.Epoch;
                if (current <= saved)
                    continue;
                if (!(witnessed?.Latest.Epoch >= current))
                    witnessed = await PeerDiscovery.AskWitnessedAsync(settings, known.RecentGenesis, cancellation);
                (saved, pause) = witnessed is not null && memory.Adopt(witnessed) is null
                    ? (current, Pauses.First)
                    : (saved, Pauses.After(pause));
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }
}
