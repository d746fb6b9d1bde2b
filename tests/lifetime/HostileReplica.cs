using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace Settlement;

/// <summary>Runs the replica of a provisioned machine without its signer, and with another Byzantine behaviour every few seconds.</summary>
internal sealed class HostileReplica(IConfiguration configuration, IHostApplicationLifetime host) : BackgroundService
{
    private const int TurnMilliseconds = 3000;

    // A flood would take the CPU time of all replicas, because they share one machine. The other two sign for future views, after which the
    // replica stops voting. The chain could then never recover from an honest replica's lost disk.
    private static readonly string[] Names = [.. Behaviours.WithoutDelays.Except(["flood", "spam-complaints", "improvise"])];

    private readonly Random _random = new(configuration.GetValue<int>("Seed"));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var settings = NodeSettings.From(NodeConfiguration.Load(
            "replica.conf",
            Environment.GetEnvironmentVariables(),
            new Dictionary<string, string>
            {
                ["hotstuff.key-file"] = Directory.GetFiles("../signer", "replica-*.key").Single(),
                ["hotstuff.signer.address"] = "",
                ["hotstuff.archive-directory"] = "",
            }));
        var genesis = Genesis.Load(settings.GenesisFile);
        using var keys = ReplicaKeyFile.LoadOfAnyEpoch(settings.KeyFile, EpochConfiguration.Of(genesis));
        await using var node = await ReplicaNode.StartAsync(settings, genesis, keys, new Ledger(), misbehave: Misbehave);
        Console.WriteLine($"the replica has stopped: {(await node.WhenStopped.WaitAsync(stoppingToken)).Failure}");
        host.StopApplication();
    }

    private EffectFilter Misbehave(Replica replica)
    {
        var self = ByzantineContext.Of(replica);
        var (behaviour, until) = (default(IBehaviour), 0L);
        return (happened, effects) =>
        {
            if (behaviour is null || Environment.TickCount64 > until)
            {
                if (behaviour is { Acts: > 0 })
                    Console.WriteLine($"misbehaved {behaviour.Acts} times in epoch {replica.Epoch.Number} as {behaviour.GetType().Name}");
                behaviour = Behaviours.Create(Names[_random.Next(Names.Length)], _random.Next());
                until = Environment.TickCount64 + TurnMilliseconds;
            }

            return behaviour.Instead(self, happened, effects);
        };
    }
}
