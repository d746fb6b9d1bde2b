using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace Settlement;

/// <summary>Runs the replica of a provisioned machine without its signer, and with another Byzantine behaviour every few seconds.</summary>
/// <remarks>During epoch commands, it also floods its peers and leads slowly.</remarks>
internal sealed class HostileReplica(IConfiguration configuration, IHostApplicationLifetime host) : BackgroundService
{
    private const int TurnMilliseconds = 3000;
    private const int FloodPauseMilliseconds = 5000;

    // A flood without pauses would take the CPU time of all replicas, which share one machine. The other two sign for future views, after
    // which the replica stops voting. The chain could then never recover from an honest replica's lost disk.
    private static readonly string[] Names = [.. Behaviours.WithoutDelays.Except(["flood", "spam-complaints", "improvise"])];

    private readonly Random _random = new(configuration.GetValue<int>("Seed"));
    private readonly IBehaviour _flooder = Behaviours.Create("flood", seed: 0);
    private readonly IBehaviour _slowLeader = Behaviours.Create("slow-leader", seed: 0);
    private long _nextFlood;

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

            var instead = behaviour.Instead(self, happened, effects);
            return HostileFlood.IsDue ? [.. _slowLeader.Instead(self, happened, [.. instead]).Select(Logged), .. Flood(self, happened)] : instead;
        };
    }

    private static Effect Logged(Effect effect)
    {
        if (effect is DelayedEffect later)
            Console.WriteLine($"delayed a proposal by {later.After.TotalMilliseconds:0} ms");
        return effect;
    }

    private List<Effect> Flood(ByzantineContext self, ReplicaEvent happened)
    {
        if (Environment.TickCount64 < _nextFlood || _flooder.Instead(self, happened, []).ToList() is not [_, ..] junk)
            return [];
        _nextFlood = Environment.TickCount64 + FloodPauseMilliseconds;
        Console.WriteLine($"flooded its peers with {junk.Count} batches");
        return junk;
    }
}
