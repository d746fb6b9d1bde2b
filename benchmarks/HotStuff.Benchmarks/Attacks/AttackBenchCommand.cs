using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.Benchmarks;

/// <summary><c>benchmarks/run.sh bench</c>: the tool's <c>bench</c>, with attackers and other clients beside the measured load.</summary>
internal sealed class AttackBenchCommand : BenchCommand
{
    private readonly Option<string?> _hostileClient = NewOption.OptionalChoice(
        "--hostile-client", "Runs one Byzantine client in addition to the measured clients", "KIND", [.. Attack.Kinds]);

    private readonly Option<bool> _occasionalClient = NewOption.Flag(
        "--occasional-client",
        $"Runs one more honest client, which submits {OccasionalClient.Commands} commands every {OccasionalClient.IntervalMs} ms");

    private readonly Option<bool> _owners = NewOption.Flag(
        "--owners", "Gives each replica an owner with an equal part of the load, and measures all but the last, which has the faults");

    public AttackBenchCommand() => Add(OptionGroup.Fault, _hostileClient, _occasionalClient, _owners);

    public override IReadOnlyList<string> Examples =>
    [
        "benchmarks/run.sh bench --hostile-client flood --payload 128",
        "benchmarks/run.sh bench --owners --hostile-client small-flood --misbehave flood",
    ];

    public override BenchSpec Read(ParseResult arguments)
    {
        var spec = base.Read(arguments);
        var others = new OtherClientsSpec(
            arguments.GetValue(_hostileClient), arguments.GetValue(_occasionalClient), arguments.GetValue(_owners));
        if (others is (null, false, false))
            return spec;

        var given = Array.Find<Option>([_hostileClient, _occasionalClient, _owners], arguments.IsGiven)!;
        if (spec.GenesisFile is not null)
        {
            throw ProblemException.Usage(
                $"{given.Name} is only for a cluster that bench starts itself; it cannot be combined with --genesis");
        }

        if (spec.Load.Typed && given != _owners)
            throw ProblemException.Usage($"--typed sends its own commands; it cannot be combined with {given.Name}");
        if (others.Owners)
            CheckOwners(spec, others.MeasuredClients(spec));
        return spec with
        {
            Cluster = others.Owners ? spec.Cluster with { CreateOwners = CreateOwners } : spec.Cluster,
            Others = cluster => new OtherClients(others, spec, cluster),
        };

        ProtocolLimits CreateOwners(ClusterDirectory directory) =>
            new LocalOwners(directory).AddTo(spec.Cluster.Limits, spec.Cluster.Replicas);
    }

    private static void CheckOwners(BenchSpec spec, int measuredClients)
    {
        if (spec.Check)
            throw ProblemException.Usage("--owners measures only a part of the clients; it cannot be combined with --check");
        var owners = spec.Cluster.Replicas;
        if (owners is < 2 or > ClientAuthorities.MaxKeys)
            throw ProblemException.Usage($"--replicas is '{owners}'; allowed with --owners: 2 to {ClientAuthorities.MaxKeys}");
        if (spec.Load.Clients % owners != 0)
            throw ProblemException.Usage($"--clients is '{spec.Load.Clients}'; with --owners it must be a multiple of {owners}");
        if (spec.ClientProcesses > measuredClients)
            throw ProblemException.Usage(
                $"--client-processes is '{spec.ClientProcesses}'; it must be at most the {measuredClients} measured clients");
    }
}
