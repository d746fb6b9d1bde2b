using System.Text;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>What happens to the hosts of private values in a run, besides the faults of the nodes.</summary>
[Flags]
internal enum ValueFault
{
    /// <summary>Hosts die, also between two writes.</summary>
    Kills = 1,

    /// <summary>Beta's disk is full until its erasures have been checked.</summary>
    FullDisk = 2,

    /// <summary>A host loses its directory, or its backup volume is away for a while.</summary>
    LostFiles = 4,

    /// <summary>Alpha's connections break before a large value has passed. This never ends.</summary>
    BrokenLink = 8,

    /// <summary>Beta has a second host without a replica, which it may switch off.</summary>
    SecondHost = 16,

    /// <summary>Beta's revoked host, and one of its ordinary clients, ask for its values.</summary>
    Intruders = 32,

    // The rest is what the hostile member delta does.
    SlowHolder = 64,
    FalseBytes = 128,
    Flood = 256,
}

/// <summary>A run in which four members with hosts share private values. It draws its own faults of the nodes.</summary>
internal sealed record ValuePlan(ValueFault Faults)
{
    /// <summary>The name in <see cref="NodeSpec.Faults"/>.</summary>
    public const string Fault = "values";

    /// <summary>By the numbers of their first replicas. Gamma only reads, so that it must pay for nothing.</summary>
    public static readonly string[] Members = ["alpha", "beta", "gamma", "delta"];

    private static readonly string[] OfNodes = ["crash", "blackout", "partition", "resets", "pause", "loss", "liars"];

    private static readonly LifeEvent[] Events =
        [LifeEvent.Limits, LifeEvent.Limits, LifeEvent.KeyRotation, LifeEvent.Replacement, LifeEvent.Disaster, LifeEvent.Disaster];

    public bool Has(ValueFault fault) => (Faults & fault) != default;

    /// <summary>Turns some plans into such runs. These draws come last, so the other seeds are unaffected.</summary>
    public static NodePlan Draw(Dice dice, NodeSpec spec, NodePlan plan)
    {
        if (!spec.Faults.Contains(Fault, StringComparer.Ordinal) || plan.Narrow is not null || plan.Replicas < Members.Length
            || (spec.Faults.Count > 1 && !dice.Chance(60)))
        {
            return plan;
        }

        var healed = TimeSpan.FromSeconds(dice.Between(3, 8));
        var kinds = OfNodes.Where(_ => dice.Chance(150)).Concat(dice.Chance(400) ? [NodeFaults.LifeCycle] : []).ToList();
        var authorities = Array.ConvertAll(Members, name => new NamedAuthority(name, Digest.Of(Encoding.UTF8.GetBytes(name)).ToArray()));
        var limits = ChainOptions.Default.Limits with
        {
            TypedFormat = dice.Chance(300) ? 5 : ProtocolLimits.LatestTypedFormat,
            SnapshotBlocks = NodePlan.MinSnapshotBlocks,
            StorageQuota = ProtocolLimits.MaxStorageQuota,
        };
        return plan with
        {
            Values = new ValuePlan(Enum.GetValues<ValueFault>().Where(_ => dice.Chance(350)).Aggregate((ValueFault)0, (a, b) => a | b)),
            Limits = limits.WithOwners([.. authorities.Select(OwnerOf)]),
            NamedAuthorities = authorities,
            HasAuthorities = true,
            IsTyped = true,
            IsPlain = false,
            IsEventStore = false,
            HasArchives = false,
            HasCrowd = false,
            Durability = Durability.Fsync,
            Bandwidth = 100_000_000,
            Clients = 1,
            Victims = [.. plan.Victims.Select((_, index) => Members.Length - 1 + index)],
            Healed = healed,
            Think = healed / 3,
            Faults = kinds.ConvertAll(kind => PlannedFault.Draw(dice, kind, healed)),
            Events = [.. Enumerable.Range(0, dice.Between(1, 2)).Select(_ => dice.Pick(Events))],
            Tactics = default,
            Survivors = Survivors.None,
            LosesAddresses = false,
            Mishap = dice.Chance(200) ? Mishap.RepeatedRestore : Mishap.None,
        };
    }

    private static ListedOwner OwnerOf(NamedAuthority authority, int replica)
    {
        using var key = Operator.KeyOf(authority.Secret);
        return new ListedOwner($"{key}", authority.Name, [$"{key}"], [new ReplicaId(replica)]);
    }
}
