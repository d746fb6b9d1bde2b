using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff provision</c>: creates the deployment files of a new cluster, or of one owner's replica.</summary>
internal sealed class ProvisionCommand : HostCommand
{

    private readonly Option<string?> _hosts = NewOption.OptionalText(
        "--hosts", "Host names or addresses of the machines, one for each replica, separated by commas", "HOST,HOST");

    private readonly OwnReplicaOptions _own = new();
    private readonly VolumeOptions _history = new();
    private readonly Option<string?> _program = NewOption.OptionalText(
        "--program", "The absolute path of your own .NET program on the machine, which then runs instead of hotstuff node", "PATH");

    private readonly Option<string> _out = NewOption.Text("--out", "The output directory, which must not exist yet", "production", "DIR");
    private readonly Option<bool> _signers = NewOption.Flag(
        "--signers", "Keeps each replica's keys in a separate signer process, which never signs conflicting messages");

    private readonly Option<bool> _kubernetes = NewOption.Flag(
        "--kubernetes", "Writes Kubernetes manifests instead of systemd units; --hosts then lists Service names");

    private readonly Option<bool> _ipv6 = NewOption.Flag(
        "--ipv6", "Makes replicas whose host is a name listen on IPv6 as well as IPv4");

    private readonly Option<bool> _open = NewOption.Flag(
        "--open",
        "Creates a chain without authorities, so every client has all rights; this cannot be changed later. "
        + "Otherwise --hosts generates one authority for you, in addition to any in --authorities");

    private readonly Option<int> _days = NewOption.Integer(
        "--days", "How many days certificates and the first client's rights are valid", 365, 1, CertificateIssuer.MaxDays);

    private readonly Option<string> _chain = NewOption.Text("--chain", "The chain's name", "hotstuff", "NAME");
    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    private readonly Option<string?> _ownerName = NewOption.OptionalText(
        "--owner-name", "Names the owner of the new authority, and of the replicas that no --owner has", "NAME").In(OptionGroup.Chain);

    private readonly NewChainOptions _terms = new();

    public ProvisionCommand()
        : base("provision", "Creates the deployment files for all machines of a new cluster, or for your own replica of a chain.") =>
        Add([_hosts, .. _own.All, _out, _program, Machine, _signers, .. _history.All, _kubernetes, _ipv6, _days, .. OfNewChain]);

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff provision --hosts a.example,b.example,c.example,d.example --signers --archive /srv/archive --backups /srv/backups",
        "hotstuff provision --hosts hotstuff-0,hotstuff-1,hotstuff-2,hotstuff-3 --kubernetes",
        "hotstuff provision --genesis genesis.json --key replica-0.key --authority authority.key --signers --program /opt/ledger/Ledger",
    ];

    private Option<string?> Machine => _terms.Limits.Machine;

    private IReadOnlyList<Option> OfNewChain =>
    [
        _open, _chain, _basePort, _terms.Protocol, _terms.Signatures, .. _terms.Limits.All.Except([Machine]), _ownerName, _terms.Owners,
        _terms.Version,
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var directory = arguments.GetRequiredValue(_out).TrimEnd('/');
        if (directory.Length == 0)
            throw ProblemException.Usage($"{_out.Name} must name a new directory");
        if (Path.Exists(directory))
            throw ProblemException.Usage($"{directory} exists and was not changed; --out DIR writes elsewhere");
        var isBuiltIn = MachineNames.IsBuiltIn(arguments.GetValue(Machine));
        if (isBuiltIn && arguments.IsGiven(_program))
            throw ProblemException.Usage($"{Machine.Name} cannot be combined with {_program.Name}, which has its own state machine");
        if (!isBuiltIn && !arguments.IsGiven(_program) && arguments.GetValue(Machine) is { } name)
            throw ProblemException.Usage($"{Machine.Name} is '{name}'; allowed: kv, events, or with {_program.Name} its StateMachineName");
        var own = _own.Read(arguments);
        if (own is null && !arguments.IsGiven(_hosts))
            throw ProblemException.Usage($"{_hosts.Name} is missing; allowed: {_hosts.Name} for a new cluster, or --genesis with --key");
        if (own is not null && OfNewChain.Prepend(_hosts).FirstOrDefault(arguments.IsGiven) is { } other)
            throw ProblemException.Usage($"{other.Name} cannot be combined with --genesis, which already defines the chain");

        var terms = own is null ? await _terms.ReadAsync(arguments, ProgramOf(arguments), cancellationToken) : null;

        // The directory gets its final name only when it is complete.
        using var scratch = ScratchDirectory.In(Path.GetDirectoryName(Path.GetFullPath(directory))!);
        var unfinished = PrivateFiles.CreateDirectory(scratch.PathOf("files"));
        var desk = PrivateFiles.CreateDirectory(Path.Combine(unfinished, Deployment.Operator));
        using var authority = own is not null ? own.LoadAuthority()
            : arguments.GetValue(_open) ? null
            : ClientKey.Create(Path.Combine(desk, MemberCreateCommand.AuthorityFile));
        var deployment = own is null ? NewCluster(arguments, terms!, desk, authority) : OneReplica(arguments, desk, own);
        deployment.Write(unfinished, authority);
        Directory.Move(unfinished, directory);
        if (own is null)
            ReportCluster(directory, deployment.Genesis, authority);
        else
            ReportReplica(directory, own, arguments.IsGiven(_program));
        deployment.Report(directory, hasGrants: authority is not null);

        return ExitCode.Ok;
    }

    private Deployment NewCluster(ParseResult arguments, ChainOptions terms, string desk, ClientKey? authority)
    {
        var (genesis, keys) = Generate(arguments, terms, authority);
        genesis.Save(Path.Combine(desk, "genesis.json"));
        var machines = genesis.Validators.Select(validator => MachineOf(arguments, genesis, validator, own: null));
        return new Deployment(genesis, [.. machines.Zip(keys)], arguments.GetValue(_days), arguments.GetValue(_kubernetes));
    }

    private Deployment OneReplica(ParseResult arguments, string desk, OwnReplica own)
    {
        if (own.Validator.Address.Host.Equals(Deployment.Operator, StringComparison.OrdinalIgnoreCase))
            throw ProblemException.Usage($"the replica's host is '{Deployment.Operator}', which is reserved for the operator's folder");
        if (arguments.GetValue(Machine) is { } name)
            EpochRules.RequireMachine(own.Latest.Limits, name);
        if (own.Keys.IsInHsm && !arguments.GetValue(_signers))
            throw ProblemException.Usage($"{_signers.Name} is missing; only a signer process can use keys in a PKCS#11 token");
        own.Genesis.Save(Path.Combine(desk, "genesis.json"));
        var machine = MachineOf(arguments, own.Genesis, own.Validator, own);
        own.Epoch?.Save(Path.Combine(desk, machine.EpochFileName!));
        return new Deployment(own.Genesis, [(machine, own.Keys)], arguments.GetValue(_days), arguments.GetValue(_kubernetes));
    }

    private string? ProgramOf(ParseResult arguments) => arguments.GetValue(_program) switch
    {
        null => null,
        var path when ReplicaMachine.IsPlainPath(path) && !path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) => path,
        var path => throw ProblemException.Usage(
            $"{_program.Name} is '{path}'; allowed: the absolute path of an executable, not a .dll, made of letters, digits and / . _ -"),
    };

    private ReplicaMachine MachineOf(ParseResult arguments, Genesis genesis, Validator validator, OwnReplica? own)
    {
        var (archive, backups, keptBackups) = _history.Read(arguments);
        var latest = own?.Latest ?? EpochConfiguration.Of(genesis);
        return new ReplicaMachine(genesis, validator, arguments.GetValue(_signers), arguments.GetValue(_ipv6))
        {
            IsIndependent = own is not null,
            ArchiveVolume = archive,
            BackupVolume = backups,
            KeptBackups = keptBackups,
            Epoch = own?.Epoch,
            Limits = latest.Limits,
            Program = ProgramOf(arguments),
            StateMachine = arguments.IsGiven(_program) ? null : BuiltInMachines.Choose(arguments.GetValue(Machine), latest),
        };
    }

    private (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Generate(ParseResult arguments, ChainOptions terms, ClientKey? authority)
    {
        var hosts = arguments.GetRequiredValue(_hosts)!;
        var replicas = HostNames.Split(hosts).Length;
        var addressOf = CommonOptions.AddressesOf(hosts, arguments.GetValue(_basePort), replicas);
        CheckHosts([.. Enumerable.Range(0, replicas).Select(i => addressOf(i).Host)], arguments.GetValue(_kubernetes));
        if (GenesisRules.AllowedInsteadOf(terms.Protocol, replicas) is { } allowed)
            throw ProblemException.Usage($"{_hosts.Name} names {replicas} hosts; allowed: {allowed}");

        var limits = terms.Limits;
        if (!arguments.IsGiven(_program))
            limits = limits with { StateMachine = limits.StateMachine ?? BuiltInMachines.KeyValue };
        // In an older format, only the nodes' settings name a built-in machine.
        if (terms.StateMachineVersion > 1 && !arguments.IsGiven(_program))
            throw ProblemException.Usage($"{_terms.Version.Name} needs {_program.Name}; the built-in state machines have only version 1");
        if (authority is null && (arguments.IsGiven(_ownerName) || arguments.IsGiven(_terms.Owners)))
            throw ProblemException.Usage($"{_open.Name} creates a chain without authorities, which has no owners to name");
        if (authority is null && limits.Authorities is not null)
            throw ProblemException.Usage($"{_open.Name} creates a chain without authorities; it cannot be combined with --authorities");
        if (authority is not null)
            limits = limits with { Authorities = new ClientAuthorities([$"{authority}", .. limits.Authorities?.Keys ?? []]) };
        if (arguments.GetValue(_ownerName) is { } name)
        {
            var own = Enumerable.Range(0, replicas).Select(i => new ReplicaId(i)).Where(replica => terms.Limits.Owners.Of(replica) is null);
            limits = limits.WithOwners([new ListedOwner($"{authority}", name, [$"{authority}"], [.. own])]);
        }

        terms = terms with { Limits = _terms.Limits.WithQuotas(arguments, limits), HasExactQuotas = true, IsOpen = authority is null };
        return KeyGenerator.Create(arguments.GetRequiredValue(_chain), replicas, terms, addressOf);
    }

    private void CheckHosts(string[] hosts, bool areServices)
    {
        if (hosts.Contains(Deployment.Operator, StringComparer.OrdinalIgnoreCase))
            throw ProblemException.Usage(
                $"{_hosts.Name} has '{Deployment.Operator}', which is reserved for the operator's folder; choose another name");
        if (hosts.GroupBy(host => host, StringComparer.OrdinalIgnoreCase).FirstOrDefault(host => host.Count() > 1) is { } twice)
            throw ProblemException.Usage($"{_hosts.Name} has '{twice.Key}' twice; allowed: one replica on each machine");
        var isLocal = hosts.All(HostNames.IsLoopback);
        if (hosts.FirstOrDefault(host => HostNames.IsAnyAddress(host) || (!isLocal && HostNames.IsLoopback(host))) is { } unreachable)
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

    private static void ReportCluster(string directory, Genesis genesis, ClientKey? authority)
    {
        var file = $"{directory}/{Deployment.Operator}/{MemberCreateCommand.AuthorityFile}";
        var rights = authority is null ? "every client may do everything" : $"clients need rights from {file}";
        Console.Out.WriteLine($"{directory}: chain {genesis.Chain}, id {genesis.ChainId}; {KeygenCommand.Resilience(genesis.Committee)}");
        Console.Out.WriteLine($"permanent: {rights}; quorums sign with {genesis.Signatures}");
        if (genesis.Limits.Authorities is not { Keys.Length: > 1 } authorities)
            return;
        foreach (var key in authorities.Keys)
            Console.Out.WriteLine($"authority {key}: {(key == $"{authority}" ? $"generated, in {file}" : "from --authorities")}");
        Console.Error.WriteLine(
            $"hotstuff: warning: besides --authorities, the chain has the new authority {file}; "
            + "hotstuff member founds a chain with only the owners' own keys");
    }

    private static void ReportReplica(string directory, OwnReplica own, bool hasProgram)
    {
        var (replica, address) = (own.Validator.Replica, own.Validator.Address);
        Console.Out.WriteLine($"{directory}: private; {replica} of the chain {own.Genesis.Chain}, on {address.Host}");
        Console.Out.WriteLine(own.Epoch is { } next ? $"digest: {next.Digest}" : $"fingerprint: {own.Founding.Fingerprint}");
        if (!own.Genesis.Moves.IsEmpty)
            Console.Out.WriteLine($"new addresses, which that does not cover: {string.Join(", ", own.Genesis.Moves.Entries)}");
        Console.Out.WriteLine($"open to the other members: the ports {address.Ports.Consensus} and {address.Ports.Client}"
            + (hasProgram ? $", and {address.Ports.PrivateValues} if the program has private values" : ""));
        if (own.Keys.IsInHsm)
            Console.Out.WriteLine("the signer waits until it has the token's library and PIN: docs/deploy/hsm.md, \"Run the signer\"");
        if (own is { AuthorityFile: null, Genesis.Limits.Authorities: not null })
        {
            Console.Out.WriteLine(own.Latest.FindObserver(replica) is null || own.Latest.Terms.IsOfMemberWithoutVote(replica)
                ? "no client has a grant: --authority was not given, so ask an authority for one"
                : "your program needs no grant: it reads this observer's replica, and can submit nothing");
        }
    }
}
