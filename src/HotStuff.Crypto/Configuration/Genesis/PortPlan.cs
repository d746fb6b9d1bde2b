namespace HotStuff.Crypto;

/// <summary>The TCP ports of one replica, each 1 to 65535.</summary>
/// <param name="Ops">Management cluster (Akka.Cluster).</param>
/// <param name="Consensus">Consensus between replicas (Akka.Remote).</param>
/// <param name="Client">Client sessions.</param>
/// <param name="Http">Status page, metrics and health.</param>
/// <param name="Command">Operator commands (<c>hotstuff pbm</c>).</param>
public readonly record struct ReplicaPorts(int Ops, int Consensus, int Client, int Http, int Command)
{
    /// <summary>The default port of the member's private values. It is in no genesis file, because the host publishes it.</summary>
    internal int PrivateValues => Client + (Client + 500 <= ushort.MaxValue ? 500 : -500);
}

/// <summary>
/// Ports of replicas on one host. Replica i defaults to management 4053+i, consensus 5053+i, clients 6053+i, HTTP 8080+i and operator
/// commands 9110+i. A base port P moves them to P+i, P+100+i, P+200+i, P+300+i and P+400+i, reserving P to P+499.
/// </summary>
public sealed record PortPlan
{
    /// <summary>Number of ports that a base port reserves per service, and thus the maximum number of replicas in such a plan.</summary>
    public const int Stride = 100;

    /// <summary>The highest base port.</summary>
    public const int MaxBasePort = 65535 - (5 * Stride) + 1;

    private readonly ReplicaPorts _first;
    private readonly int _replicas;

    private PortPlan(ReplicaPorts first, int replicas)
    {
        _first = first;
        _replicas = replicas;
    }

    /// <summary>The default ports.</summary>
    public static PortPlan Default { get; } = new(new ReplicaPorts(4053, 5053, 6053, 8080, 9110), Consensus.Committee.MaxSize);

    /// <summary>Creates a plan starting at <paramref name="basePort"/>, 1 to <see cref="MaxBasePort"/>.</summary>
    /// <exception cref="ConfigurationProblemException">The base port is out of range.</exception>
    public static PortPlan From(int basePort)
    {
        if (basePort is < 1 or > MaxBasePort)
            throw new ConfigurationProblemException($"the base port is {basePort}; allowed: 1 to {MaxBasePort}");
        return new PortPlan(MovedTo(basePort), Stride);
    }

    /// <summary>Infers the port plan that most replicas use, falling back to the default.</summary>
    internal static PortPlan Of(IReadOnlyCollection<Validator> validators)
    {
        var moved = validators.Where(validator => validator.Address.Ports is var ports && ports == MovedTo(ports.Ops)).ToList();
        if (2 * moved.Count <= validators.Count)
            return Default;
        // Ports follow the replica number on a shared host, and are identical on separate hosts.
        var bases = moved.Select(validator => validator.Address.Ports.Ops - validator.Replica.Index).Distinct().ToList();
        return From(bases is [> 0 and var shared] ? shared : moved.Min(validator => validator.Address.Ports.Ops));
    }

    /// <summary>The ports of replica <paramref name="index"/>.</summary>
    /// <exception cref="ConfigurationProblemException">The index exceeds the plan.</exception>
    public ReplicaPorts Of(int index)
    {
        if (index < 0 || index >= _replicas)
            throw new ConfigurationProblemException($"the port plan is asked for replica {index}; allowed: 0 to {_replicas - 1}");
        return new ReplicaPorts(
            _first.Ops + index, _first.Consensus + index, _first.Client + index, _first.Http + index, _first.Command + index);
    }

    /// <summary>The address of replica <paramref name="index"/> on this machine.</summary>
    /// <exception cref="ConfigurationProblemException">The index exceeds the plan.</exception>
    public ReplicaAddress Local(int index) => new("127.0.0.1", Of(index));

    private static ReplicaPorts MovedTo(int ops) => new(ops, ops + Stride, ops + (2 * Stride), ops + (3 * Stride), ops + (4 * Stride));
}
