using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff up</c>: starts a local cluster that outlives the command.</summary>
internal sealed class UpCommand : HostCommand
{
    // Take a snapshot every 1,000 blocks. Proofs of values need a checkpoint, and a trial cluster rarely reaches the default of 10,000.
    private readonly ClusterOptions _cluster = new(ChainOptions.Default.Limits with { SnapshotBlocks = 1000 });
    private readonly ConsortiumOptions _consortium;
    private readonly Option<string> _directory = CommonOptions.LocalDirectory();
    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine of the replicas, by default kv");
    private readonly Option<string?> _epoch = NewOption.OptionalText(
        "--epoch", "The current epoch's file, for replicas that have new keys and no data", "FILE");

    public UpCommand()
        : base("up", "Starts a local cluster in the background, with its files in a directory. Run it again to restart stopped replicas.")
    {
        _consortium = new ConsortiumOptions(_cluster);
        Add(_directory, _consortium.Program, _consortium.Owners, _consortium.PlainHttp);
        _cluster.AddTo(this);
        Options.Add(_machine);
        Options.Add(_cluster.Chain.Limits.CommandBytes);
        Options.Add(_cluster.Chain.Limits.Authorities);
        Add(OptionGroup.Advanced, _epoch);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff up --replicas 4 --dir ./local",
        "hotstuff up --program bin/Shop.dll --owners alpha,beta,gamma,delta --plain-http",
        "hotstuff status --dir ./local",
        "hotstuff down --dir ./local",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var directory = new ClusterDirectory(arguments.GetRequiredValue(_directory));
        return arguments.IsGiven(_consortium.Program) || LocalConsortium.IsIn(directory)
            ? StartProgramAsync(directory, arguments, cancellationToken)
            : StartBuiltInAsync(directory, arguments, cancellationToken);
    }

    private static string StateOf(LastingProcess process) => process.IsNew ? "started" : "running";

    private async Task<int> StartProgramAsync(ClusterDirectory directory, ParseResult arguments, CancellationToken cancellationToken)
    {
        if (Array.Find<Option>([_cluster.Replicas, _machine, _cluster.Chain.Limits.Authorities, _epoch], arguments.IsGiven) is { } other)
            throw ProblemException.Usage($"{other.Name} is only for a built-in state machine, not for a chain with --program and --owners");
        if (directory.HasCluster)
            ReopenConsortium(directory, arguments);
        else
            await _consortium.FoundAsync(directory, arguments, cancellationToken);

        using var consortium = new LocalConsortium(directory);
        // Unlike this tool, the program may not be precompiled.
        await consortium.StartAsync(TimeSpan.FromSeconds(45 * Math.Max(4, consortium.Owners.Count)), cancellationToken);
        var width = consortium.Owners.Max(owner => owner.Folder.Name.Length);
        foreach (var (owner, seat) in consortium.Owners.Zip(consortium.Genesis.Validators).Where(one => one.First.Failure is null))
        {
            var log = Path.Combine(arguments.GetRequiredValue(_directory), Path.GetRelativePath(directory.Root, owner.Folder.LogFile));
            var page = Pages.AddressOf(seat.Address, owner.Folder) is { } address ? $" page {address}," : "";
            Console.Out.WriteLine($"{owner.Folder.Name.PadRight(width)} {StateOf(owner.Supervisor)}, {owner.Summary}, "
                + $"{seat.Replica} at {seat.Address.At(seat.Address.Ports.Client)},{page} log {log}");
        }

        var failures = consortium.Owners.Select(owner => owner.Failure).OfType<string>().ToList();
        return failures.Count == 0 ? ExitCode.Ok : throw new ProblemException(string.Join("; ", failures));
    }

    private async Task<int> StartBuiltInAsync(ClusterDirectory directory, ParseResult arguments, CancellationToken cancellationToken)
    {
        if (Array.Find<Option>([_consortium.Owners, _consortium.PlainHttp], arguments.IsGiven) is { } other)
            throw ProblemException.Usage($"{other.Name} is only for --program");
        CommonOptions.MakeDirectory(_directory.Name, directory.Root);
        var machine = arguments.GetValue(_machine) ?? BuiltInMachines.KeyValue;
        using var cluster = directory.HasCluster
            ? new LastingCluster(directory, Reopen(directory, arguments, directory.ConfigFile))
            : LastingCluster.Create(directory, _cluster.Read(arguments) with { Machine = machine });
        cluster.EpochFile = arguments.GetValue(_epoch);
        // The replicas share this machine's CPUs.
        var bound = TimeSpan.FromSeconds(15 * Math.Max(4, cluster.Genesis.Committee.Size));
        await cluster.StartAsync(bound, cancellationToken);
        var (first, latest, broken) = (cluster.Genesis.Committee, cluster.Latest.Committee, cluster.Broken);
        foreach (var left in first.Validators.Except(latest.Validators))
            Console.Out.WriteLine($"{left} has left the chain");
        foreach (var joined in latest.Validators.Except(first.Validators))
            Console.Out.WriteLine($"{joined} joined later, so up does not start it: use hotstuff node");
        foreach (var validator in cluster.Replicas.Where(one => latest.Contains(one.Replica) && !broken.ContainsKey(one.Replica)))
        {
            var page = Pages.AreServed(directory) ? $" page {Pages.AddressOf(validator.Address, directory)}," : "";
            var process = cluster.Processes[validator.Replica.Index];
            var (address, ports) = (validator.Address, validator.Address.Ports);
            Console.Out.WriteLine($"{validator.Replica} {StateOf(process)}, pid {process.Id}, "
                + $"clients {address.At(ports.Client)}, operator commands {address.At(ports.Command)},{page} "
                + $"log {directory.LogFile(validator.Replica)}");
        }

        return broken.Count == 0 ? ExitCode.Ok : throw new ProblemException(string.Join("; ", broken.Values));
    }

    private void ReopenConsortium(ClusterDirectory directory, ParseResult arguments)
    {
        if (!LocalConsortium.IsIn(directory))
            throw ProblemException.Usage($"the cluster in {directory.Root} was created without --program; choose another --dir");
        var settings = Path.Combine(directory.Root, "*", ReplicaMachine.Node, ReplicaMachine.Settings);
        var genesis = Reopen(directory, arguments, settings);
        var founders = genesis.Founders.Select(founder => founder.Name).ToHashSet(StringComparer.Ordinal);
        if (arguments.IsGiven(_consortium.Owners) && !founders.SetEquals(_consortium.ReadOwners(arguments)))
        {
            throw ProblemException.Usage(
                $"--owners is '{arguments.GetValue(_consortium.Owners)}'; the chain in {directory.Root} has {string.Join(',', founders)}");
        }

        var pages = genesis.Founders.Zip(
            genesis.Validators,
            (founder, seat) => Pages.AddressOf(seat.Address, new OwnerFolder(Path.Combine(directory.Root, founder.Name))));
        if (arguments.GetValue(_consortium.PlainHttp) && pages.Any(page => page?.Scheme is "https"))
        {
            throw ProblemException.Usage($"{_consortium.PlainHttp.Name} cannot change a cluster that exists; "
                + $"add '{LocalFounding.PlainHttp}' to {settings} and restart the replicas");
        }

        if (arguments.GetValue(_consortium.Program) is { } program)
            LocalConsortium.SaveProgram(directory, new ServiceProgram(program));
    }

    /// <summary>Rejects options that contradict the existing cluster rather than ignoring them.</summary>
    private Genesis Reopen(ClusterDirectory directory, ParseResult arguments, string settings)
    {
        var (genesis, chain) = (directory.LoadGenesis(), _cluster.Chain);
        Refuse(_cluster.Replicas, arguments.GetValue(_cluster.Replicas), genesis.Validators.Length);
        Refuse(chain.Signatures, arguments.GetRequiredValue(chain.Signatures), genesis.Signatures);
        Refuse(chain.Protocol, arguments.GetRequiredValue(chain.Protocol), genesis.Protocol);
        Refuse(chain.Leaders, arguments.GetRequiredValue(chain.Leaders), genesis.Leaders);
        Refuse(chain.Limits.Batch, arguments.GetValue(chain.Limits.Batch), genesis.Limits.MaxBlockCommands);
        Refuse(chain.Limits.SnapshotBlocks, arguments.GetValue(chain.Limits.SnapshotBlocks), genesis.Limits.SnapshotBlocks);
        Refuse(chain.Limits.Checkpoints, arguments.GetValue(chain.Limits.Checkpoints), LimitOptions.CheckpointsOf(genesis.Limits));
        Refuse(_cluster.BasePort, arguments.GetValue(_cluster.BasePort), (int?)genesis.Validators[0].Address.Ports.Ops);
        if (arguments.GetValue(_machine) is { } machine)
            Refuse(_machine, machine, directory.NodeSettings(default).Machine ?? BuiltInMachines.KeyValue);
        if (arguments.GivenValue(chain.Limits.CommandBytes) is { } bytes && bytes != genesis.Limits.MaxCommandBytes)
        {
            throw ProblemException.Usage($"the cluster in {directory.Root} was founded with commands of {genesis.Limits.MaxCommandBytes} "
                + $"bytes; use hotstuff epoch draft {chain.Limits.CommandBytes.Name} {bytes}, or start over with another --dir");
        }

        foreach (var option in (Option[])[_cluster.Durability, _cluster.State, _cluster.Timeout, chain.Limits.Authorities])
        {
            if (arguments.IsGiven(option))
            {
                var way = option == chain.Limits.Authorities ? "epoch draft can" : $"edit {settings} and restart the replicas";
                throw ProblemException.Usage($"{option.Name} cannot change a cluster that exists; {way}");
            }
        }

        return genesis;

        void Refuse<T>(Option<T> option, T given, T existing)
        {
            if (arguments.IsGiven(option) && !Equals(given, existing))
                throw ProblemException.Usage($"{option.Name} is '{given}'; the cluster in {directory.Root} has {existing}");
        }
    }
}
