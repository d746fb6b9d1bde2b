using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff provision</c>: creates the deployment files of a new cluster.</summary>
internal sealed class ProvisionCommand : HostCommand
{
    private const string Operator = "operator";
    private const string AuthorityKey = "authority.key";
    private const string FirstClient = "client";
    private const int DefaultSignerPort = 7053;

    private readonly Option<string?> _hosts = NewOption.OptionalText(
        "--hosts", "Host names or addresses of the machines, one for each replica, separated by commas", "HOST,HOST");

    private readonly Option<string> _out = NewOption.Text("--out", "The output directory, which must not exist yet", "production", "DIR");
    private readonly Option<bool> _signers = NewOption.Flag(
        "--signers", "Keeps each replica's keys in a separate signer process, which never signs conflicting messages");

    private readonly Option<bool> _kubernetes = NewOption.Flag(
        "--kubernetes", "Writes Kubernetes manifests instead of systemd units; --hosts then lists Service names");

    private readonly Option<bool> _ipv6 = NewOption.Flag(
        "--ipv6", "Makes replicas whose host is a name listen on IPv6 instead of IPv4, for networks that have only IPv6");

    private readonly Option<bool> _open = NewOption.Flag(
        "--open", "Creates a chain without authorities, so every client has all rights; this cannot be changed later");
    private readonly Option<int> _days = NewOption.Integer(
        "--days", "How many days certificates and the first client's rights are valid", 365, 1, CertificateIssuer.MaxDays);

    private readonly Option<string> _chain = NewOption.Text("--chain", "The chain's name", "hotstuff", "NAME");
    private readonly Option<string> _signatures = NewOption.Choice(
        "--signatures", "The signature scheme, which cannot be changed later", "ed25519", [.. SignatureSuites.Names]);

    private readonly Option<string> _protocol = NewOption.Choice("--protocol", "The protocol variant", "chained", [.. ProtocolRules.Names]);
    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    private readonly ChangedLimits _limits = new();

    public ProvisionCommand()
        : base("provision", "Creates the deployment files for a new cluster: a folder for each machine, and one for the operator.")
    {
        _hosts.Required = true;
        foreach (var option in (Option[])[
            _hosts, _out, _signers, _kubernetes, _ipv6, _open, _days, _chain, _signatures, _protocol, _basePort, .. _limits.All])
        {
            Options.Add(option);
        }
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff provision --hosts a.example,b.example,c.example,d.example --signers",
        "hotstuff provision --hosts hotstuff-0,hotstuff-1,hotstuff-2,hotstuff-3 --kubernetes",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var directory = arguments.GetRequiredValue(_out).TrimEnd('/');
        if (directory.Length == 0)
            throw ProblemException.Usage($"{_out.Name} must name a new directory");
        if (Path.Exists(directory))
            throw ProblemException.Usage($"{directory} exists and was not changed; --out DIR writes elsewhere");
        // The directory gets its final name only when it is complete.
        var unfinished = $"{directory}.{Environment.ProcessId}.tmp";
        try
        {
            TextFiles.MakeSecretFolder(unfinished);
            var genesis = Make(arguments, unfinished);
            Directory.Move(unfinished, directory);
            Report(arguments, directory, genesis);
        }
        finally
        {
            if (Directory.Exists(unfinished))
                Directory.Delete(unfinished, recursive: true);
        }

        return Task.FromResult(ExitCode.Ok);
    }

    private Genesis Make(ParseResult arguments, string directory)
    {
        var desk = TextFiles.MakeSecretFolder(Path.Combine(directory, Operator));
        using var authority = arguments.GetValue(_open) ? null : ClientKey.Create(Path.Combine(desk, AuthorityKey));
        var (genesis, keys) = Generate(arguments, authority);
        genesis.Save(Path.Combine(desk, "genesis.json"));
        var days = arguments.GetValue(_days);
        if (authority is not null)
            GrantFirstClient(genesis, authority, days, Path.Combine(desk, FirstClient));

        using var issuer = CertificateIssuer.Create($"{genesis.Chain} {genesis.ChainId}");
        issuer.Save(Path.Combine(desk, "ca.key"));
        TextFiles.Create(Path.Combine(desk, "ca.pem"), issuer.Certificate);
        issuer.ForOperator(Operator, days).Save(Path.Combine(desk, Operator));
        var httpToken = SignerToken.New();
        TextFiles.CreateSecret(Path.Combine(desk, "http.token"), httpToken);

        var signerPort = SignerPort(arguments);
        var machines = genesis.Validators
            .Select(validator => new ReplicaMachine(genesis, validator, signerPort, arguments.GetValue(_ipv6)))
            .ToArray();
        foreach (var (machine, key) in machines.Zip(keys))
        {
            machine.Write(directory, key, issuer, days, httpToken);
            if (!arguments.GetValue(_kubernetes))
                new SystemdFiles(machine).Write(Path.Combine(directory, machine.Name));
        }

        if (arguments.GetValue(_kubernetes))
            new KubernetesFiles(genesis, machines).Write(directory);
        return genesis;
    }

    private int? SignerPort(ParseResult arguments) => !arguments.GetValue(_signers) ? null
        // The signer takes the port that the plan reserves for a second replica's operator commands. Each machine runs only one replica, so
        // that port is free.
        : arguments.GetValue(_basePort) is { } first ? PortPlan.From(first).Of(1).Command
        : DefaultSignerPort;

    private (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Generate(ParseResult arguments, ClientKey? authority)
    {
        var hosts = arguments.GetRequiredValue(_hosts)!;
        var replicas = HostNames.Split(hosts).Length;
        var addressOf = CommonOptions.AddressesOf(hosts, arguments.GetValue(_basePort), replicas);
        CheckHosts([.. Enumerable.Range(0, replicas).Select(i => addressOf(i).Host)], arguments.GetValue(_kubernetes));
        var protocol = arguments.GetRequiredValue(_protocol);
        if (GenesisRules.AllowedInsteadOf(protocol, replicas) is { } allowed)
            throw ProblemException.Usage($"{_hosts.Name} names {replicas} hosts; allowed: {allowed}");

        var limits = _limits.Read(arguments, new ProtocolLimits());
        if (authority is null && limits.Authorities is not null)
            throw ProblemException.Usage($"{_open.Name} creates a chain without authorities; it cannot be combined with --authorities");
        if (authority is not null)
            limits = limits with { Authorities = new ClientAuthorities([$"{authority}", .. limits.Authorities?.Keys ?? []]) };
        return KeyGenerator.Generate(
            arguments.GetRequiredValue(_chain),
            replicas,
            addressOf,
            limits with { BatchDigests = true, TypedFormat = ProtocolLimits.LatestTypedFormat },
            protocol,
            signatures: arguments.GetRequiredValue(_signatures));
    }

    private void CheckHosts(string[] hosts, bool areServices)
    {
        if (hosts.Contains(Operator, StringComparer.OrdinalIgnoreCase))
            throw ProblemException.Usage(
                $"{_hosts.Name} has '{Operator}', which is reserved for the operator's folder; choose another name");
        if (hosts.GroupBy(host => host, StringComparer.OrdinalIgnoreCase).FirstOrDefault(host => host.Count() > 1) is { } twice)
            throw ProblemException.Usage($"{_hosts.Name} has '{twice.Key}' twice; allowed: one replica on each machine");
        var isLocal = hosts.All(ReplicaMachine.IsLoopback);
        if (hosts.FirstOrDefault(host => HostNames.IsAnyAddress(host) || (!isLocal && ReplicaMachine.IsLoopback(host))) is { } unreachable)
            throw ProblemException.Usage($"{_hosts.Name} has '{unreachable}'; allowed: addresses that the other machines can reach");
        if (areServices && hosts.FirstOrDefault(host => !KubernetesFiles.CanBeService(host)) is { } other)
        {
            throw ProblemException.Usage(
                $"{_hosts.Name} has '{other}'; allowed with {_kubernetes.Name} are names of Services: NAME, or NAME.NAMESPACE.svc, "
                + "made of small letters, digits and inner hyphens, "
                + $"at most {KubernetesFiles.MaxName} in NAME and {KubernetesFiles.MaxLabel} in NAMESPACE");
        }

        if (areServices
            && (hosts.Select(KubernetesFiles.NamespaceOf).OfType<string>().Distinct(StringComparer.Ordinal).Skip(1).Any()
                || hosts.DistinctBy(KubernetesFiles.ServiceOf, StringComparer.Ordinal).Count() < hosts.Length))
        {
            throw ProblemException.Usage($"with {_kubernetes.Name}, {_hosts.Name} must name different Services of one namespace");
        }
    }

    private static void GrantFirstClient(Genesis genesis, ClientKey authority, int days, string path)
    {
        using var client = ClientKey.Create($"{path}.key");
        GrantFile.Save($"{path}.grant", ClientGrant.Create(
            genesis.ChainId,
            authority.PublicKey.Span,
            client.PublicKey.Span,
            FirstClient,
            ClientRights.Read | ClientRights.Write,
            scope: "",
            TimeProvider.System.GetUtcNow().AddDays(days),
            statement => authority.Sign(statement)));
    }

    private void Report(ParseResult arguments, string directory, Genesis genesis)
    {
        var end = TimeProvider.System.GetUtcNow().AddDays(arguments.GetValue(_days));
        var desk = $"{directory}/{Operator}";
        var isOpen = genesis.Limits.Authorities is null;
        var rights = isOpen ? "every client may do everything" : $"clients need rights from {desk}/{AuthorityKey}";
        Console.Out.WriteLine($"{directory}: chain {genesis.Chain}, id {genesis.ChainId}; {KeygenCommand.Resilience(genesis.Committee)}");
        Console.Out.WriteLine($"permanent: {rights}; quorums sign with {genesis.Signatures}");
        Console.Out.WriteLine($"until {end:yyyy-MM-dd}: certificates{(isOpen ? "" : $", and the rights of {desk}/{FirstClient}.key")}");
        var quoted = directory.All(character => char.IsLetterOrDigit(character) || "/._-".Contains(character, StringComparison.Ordinal))
            ? directory
            : $"'{directory.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        var next = arguments.GetValue(_kubernetes)
            ? [$"kubectl apply -k {quoted}"]
            : StartOf(quoted, genesis.Validators[0].Address.Host, arguments.GetValue(_signers));
        Console.Out.WriteLine($"next{(next.Length == 1 ? "" : ", for each machine")}:\n  {string.Join("\n  ", next)}");
    }

    /// <summary>Shell commands that start a replica: as remote services, or in a local terminal.</summary>
    private static string[] StartOf(string directory, string host, bool hasSigner)
    {
        var folder = $"{directory}/{ReplicaMachine.FolderOf(host)}";
        if (!ReplicaMachine.IsLoopback(host))
        {
            return
            [
                $"ssh root@{host} mkdir -p {SystemdFiles.Home}",
                $"scp -r {folder}/* root@{HostNames.InAddress(host)}:{SystemdFiles.Home}",
                $"ssh root@{host} sh {SystemdFiles.Home}/install",
            ];
        }

        var node = $"(cd {folder}/{ReplicaMachine.Node} && hotstuff node --config {ReplicaMachine.Settings})";
        return hasSigner
            ? [$"(cd {folder}/{ReplicaMachine.Signer} && hotstuff signer @{ReplicaMachine.SignerOptions}) &", node]
            : [node];
    }
}
