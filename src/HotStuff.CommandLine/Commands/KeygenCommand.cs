using System.CommandLine;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff keygen</c>: creates a new chain's genesis file and replica keys.</summary>
internal sealed class KeygenCommand : HostCommand
{
    // From about this size, certificates are a large part of a view's cost (docs/operate/performance.md, "Many replicas").
    private const int LargeCluster = 32;

    private readonly Option<string> _chain = NewOption.Text("--chain", "The chain's name", "hotstuff", "NAME");
    private readonly Option<int> _replicas = NewOption.Integer("--replicas", "The number of replicas", 4, 1, Committee.MaxSize);
    private readonly NewChainOptions _terms = new();
    private readonly Option<string> _out = NewOption.Text("--out", "The output directory", ".", "DIR");
    private readonly Option<string?> _hosts = NewOption.OptionalText(
        "--hosts",
        "The replicas' host names or addresses, in order, separated by commas; by default all use 127.0.0.1, on different ports. "
        + "Other machines need --authorities or --open",
        "HOST,HOST");

    private readonly Option<bool> _open = NewOption.Flag(
        "--open", "Creates a chain without authorities, so every client has all rights; this cannot be changed later");

    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port", "Uses a range of 500 ports that starts here, instead of the default ports", 1024, PortPlan.MaxBasePort);

    private readonly Option<bool> _force = NewOption.Flag(
        "--force", "Overwrites an existing genesis file and keys; the chain that they belong to is lost");

    private readonly Option<bool> _distributed = NewOption.Flag(
        "--distributed",
        "Generates BLS keys in a ceremony with the other operators, so that nobody ever holds the group's secret key. "
        + "Each operator runs this command for its own replica, once per round");

    private readonly Option<int?> _replica = NewOption.OptionalInteger(
        "--replica", "With --distributed: the number of your replica", 0, EpochRules.MaxReplica);
    private readonly Option<string?> _exchange = NewOption.OptionalText(
        "--exchange", "With --distributed: the directory for the operators' public messages, shared or copied between them", "DIR");
    private readonly Option<string?> _without = NewOption.OptionalText(
        "--without", "With --distributed: continues the ceremony without these replicas; all operators must agree", "I,J");
    private readonly Option<double?> _wait = NewOption.OptionalSeconds(
        "--wait", "With --distributed: waits this long for the other operators, and fails if the keys are not ready by then", 0.1, 86400);

    private readonly Option<string?> _epoch = NewOption.OptionalText(
        "--epoch",
        "With --distributed: generates the key shares for this epoch file, written by epoch draft --distributed or --refresh",
        "FILE");

    private readonly Option<string?> _key = NewOption.OptionalText(
        "--key",
        "With --epoch: your replica's current key file, unless the replica is new; the new key file is written next to it",
        "FILE");

    public KeygenCommand()
        : base("keygen", "Creates a new chain's genesis.json (public) and one private key file per replica (mode 0600).")
    {
        Add([_chain, _replicas, _hosts, _basePort, _out, _force, _terms.Protocol, _terms.Leaders, _terms.Signatures, .. _terms.Limits.All]);
        Add(OptionGroup.Chain, _open, _terms.Owners, _terms.Program, _terms.Version);
        Add(OptionGroup.Ceremony, _distributed, _replica, _exchange, _without, _wait, _epoch, _key);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff keygen --replicas 4 --out ./keys",
        "hotstuff keygen --replicas 4 --program publish/Shop.dll --out ./keys",
        "hotstuff keygen --replicas 4 --hosts 10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4 --authorities KEY --chain payments --out ./keys",
        "hotstuff keygen --distributed --replica 1 --replicas 4 --hosts a,b,c,d --authorities KEY --exchange /mnt/ceremony --out ./keys",
        "hotstuff keygen --distributed --replica 1 --exchange /mnt/ceremony --out ./keys --without 3",
        "hotstuff keygen --distributed --epoch epoch-1.json --key replica-1.key --exchange /mnt/shared/epoch-1",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (arguments.GetValue(_distributed))
            return await RunDistributedAsync(arguments, cancellationToken);
        foreach (var option in (Option[])[_replica, _exchange, _without, _wait, _epoch, _key])
        {
            if (arguments.IsGiven(option))
                throw ProblemException.Usage($"{option.Name} is only for keygen --distributed");
        }

        return MakeAll(arguments, await NewTermsAsync(arguments, cancellationToken));
    }

    private async Task<ChainOptions> NewTermsAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var terms = await _terms.ReadAsync(arguments, arguments.GetValue(_terms.Program), cancellationToken);
        terms = terms with
        {
            Limits = _terms.Limits.WithQuotas(arguments, terms.Limits),
            HasExactQuotas = true,
            IsOpen = arguments.GetValue(_open),
        };
        if (terms is { IsOpen: true, Limits.Authorities: not null })
            throw ProblemException.Usage("--open creates a chain without authorities; it cannot be combined with --authorities or --owner");
        var replicas = CommonOptions.ReplicasOf(arguments, _replicas, terms.Protocol);
        return terms.UnintendedOpenHost(replicas, AddressesOf(arguments, replicas)) is { } host
            ? throw ProblemException.Usage(
                $"a chain with a replica on {host} needs authorities: pass the public key from 'hotstuff client-key authority.key' "
                + "as --authorities, or add --open to give every client all rights")
            : terms;
    }

    private int MakeAll(ParseResult arguments, ChainOptions terms)
    {
        var replicas = arguments.GetValue(_replicas);
        var (genesis, keys) = KeyGenerator.Create(arguments.GetRequiredValue(_chain), replicas, terms, AddressesOf(arguments, replicas));

        var directory = arguments.GetRequiredValue(_out);
        CommonOptions.MakeDirectory(_out.Name, directory);
        var genesisFile = Path.Combine(directory, "genesis.json");
        var keyFiles = keys.Select(key => Path.Combine(directory, $"replica-{key.Replica.Index}.key")).ToArray();
        MakeRoom([genesisFile, .. keyFiles], arguments.GetValue(_force));
        for (var i = 0; i < keys.Count; i++)
            ReplicaKeyFile.Save(keyFiles[i], keys[i]);
        genesis.Save(genesisFile);

        Console.Out.WriteLine($"{genesisFile}: chain {genesis.Chain}, id {genesis.ChainId}, {replicas} replicas, {genesis.Signatures}");
        Console.Out.WriteLine(Resilience(genesis.Committee));
        foreach (var file in keyFiles)
            Console.Out.WriteLine($"{file}: private, for that replica only");
        if (!genesis.Validators.All(validator => HostNames.IsLoopback(validator.Address.Host)))
            Console.Out.WriteLine("move each .first-start file to the folder of its key: for one day, it lets the chain begin");
        if (genesis.Limits.Authorities is null && !terms.IsOpen)
            Console.Out.WriteLine("without --authorities, the chain is open to every user of this machine");
        if (replicas >= LargeCluster && !arguments.IsGiven(_terms.Signatures)
            && genesis.Committee.Resilience == Consensus.Resilience.OneThird)
        {
            Console.Out.WriteLine(
                $"with {replicas} replicas, certificates are costly: keep ed25519 up to about 45 replicas; above that or on slow links, "
                + "consider --signatures bls-multi, which is this project's own, unaudited code");
        }

        return ExitCode.Ok;
    }

    public static string Resilience(Committee committee)
    {
        var (max, usual) = (committee.MaxFaulty, (committee with { Resilience = Consensus.Resilience.OneThird }).MaxFaulty);
        return $"{max} of {committee.Size} replicas may be faulty"
            + (max < usual ? $"; with the other protocols it would be {usual}" : "");
    }

    private async Task<int> RunDistributedAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (arguments.IsGiven(_terms.Signatures) && arguments.GetValue(_terms.Signatures) != CeremonyTerms.Signatures)
            throw ProblemException.Usage(
                $"--signatures is '{arguments.GetValue(_terms.Signatures)}'; "
                + $"--distributed supports only {CeremonyTerms.Signatures}; with any scheme, hotstuff member needs no trusted party");
        if (arguments.GetValue(_terms.Protocol) is { } protocol && ProtocolRules.ResilienceOf(protocol) == Consensus.Resilience.OneFifth)
            throw ProblemException.Usage(
                $"--protocol {protocol} cannot be combined with --distributed: "
                + $"the ceremony generates keys for {CeremonyTerms.Signatures} signatures, which this protocol does not support");
        if (arguments.GetValue(_force))
            throw ProblemException.Usage("--force cannot be combined with --distributed; start over with a new --exchange and --out");
        var epoch = arguments.GetValue(_epoch);
        if (epoch is null && arguments.IsGiven(_key))
            throw ProblemException.Usage("--key is only for --epoch; a new chain has no keys yet");
        var number = arguments.GetValue(_replica);
        if (number is null && epoch is null)
            throw ProblemException.Usage("--replica is missing; --distributed needs the index of this operator's replica");
        var exchange = arguments.GetValue(_exchange)
            ?? throw ProblemException.Usage("--exchange is missing; --distributed needs the directory of the operators' messages");
        var directory = arguments.GetRequiredValue(_out);
        if (Path.GetFullPath(exchange) == Path.GetFullPath(directory))
            throw ProblemException.Usage(
                $"--exchange and --out are both '{directory}'; "
                + "use different directories, so that secrets are not shared with the other operators");

        var leftOut = LeftOut(arguments.GetValue(_without));
        var timeout = TimeSpan.FromSeconds(arguments.GetValue(_wait) ?? 0);
        var finished = epoch is null
            ? await MakeChainAsync(arguments, new ReplicaId(number!.Value), exchange, directory, leftOut, timeout, cancellationToken)
            : await EpochKeys(arguments, epoch, number, exchange, directory).RunAsync(leftOut, timeout, cancellationToken);
        return finished || !arguments.IsGiven(_wait) ? ExitCode.Ok : ExitCode.Failed;
    }

    private DistributedEpochKeys EpochKeys(ParseResult arguments, string file, int? replica, string exchange, string directory)
    {
        Option[] terms =
        [
            _chain, _replicas, _terms.Protocol, _terms.Leaders, _terms.Owners, _terms.Program, _terms.Version, _hosts, _basePort, _open,
            .. _terms.Limits.All,
        ];
        if (terms.FirstOrDefault(arguments.IsGiven) is { } other)
            throw ProblemException.Usage($"{other.Name} cannot be combined with --epoch: {file} already defines the epoch");
        return new DistributedEpochKeys(
            file, arguments.GetValue(_key), replica is { } number ? new ReplicaId(number) : null, exchange, directory);
    }

    private async Task<bool> MakeChainAsync(
        ParseResult arguments,
        ReplicaId replica,
        string exchange,
        string directory,
        ReplicaId[] leftOut,
        TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        var rounds = new CeremonyRounds(replica, exchange, directory);
        var keygen = new DistributedKeygen(replica, rounds, directory);
        if (keygen.IsFinished())
            return true;
        var state = rounds.Find();
        if (state is { Terms.Limits.Format.IsLatest: false })
            throw new ProblemException("this ceremony would found a chain in an old format; start over with a new --exchange and --out");
        var terms = await TermsAsync(arguments, state?.Terms, cancellationToken);
        if (state is null)
            state = keygen.Begin(terms, AddressOf(replica, arguments, terms.Replicas));
        else
            CheckUnchanged(state, terms, arguments);
        return await keygen.RunAsync(state, leftOut, timeout, cancellationToken);
    }

    /// <summary>Omitted options fall back to <paramref name="agreed"/>, then to their defaults.</summary>
    private async Task<CeremonyTerms> TermsAsync(ParseResult arguments, CeremonyTerms? agreed, CancellationToken cancellationToken)
    {
        var terms = agreed is null
            ? await NewTermsAsync(arguments, cancellationToken)
            : _terms.Read(arguments, new ChainOptions
            {
                Protocol = agreed.Protocol,
                Leaders = agreed.Leaders,
                Limits = agreed.Limits,
                StateMachineVersion = agreed.FirstVersion,
            });
        var name = arguments.GivenValue(_chain) ?? agreed?.Chain ?? arguments.GetRequiredValue(_chain);
        var replicas = agreed is null || arguments.IsGiven(_replicas) ? arguments.GetValue(_replicas) : agreed.Replicas;
        return new CeremonyTerms(name, replicas, terms.Protocol, terms.Election, terms.Limits) { FirstVersion = terms.StateMachineVersion };
    }

    private void CheckUnchanged(CeremonyState state, CeremonyTerms terms, ParseResult arguments)
    {
        terms.CheckAgainst("keygen", state.Terms);
        if (arguments.IsGiven(_hosts) || arguments.IsGiven(_basePort))
        {
            var address = AddressOf(state.Replica, arguments, terms.Replicas);
            if (address != state.Address)
            {
                var (given, enrolled) = (address.At(address.Ports.Consensus), state.Address.At(state.Address.Ports.Consensus));
                throw ProblemException.Usage(
                    $"--hosts and --base-port result in the address {given}, but {state.Replica} has enrolled with {enrolled}");
            }
        }
    }

    private ReplicaAddress AddressOf(ReplicaId replica, ParseResult arguments, int replicas) => replica.Index < replicas
        ? AddressesOf(arguments, replicas)(replica.Index)
        : throw ProblemException.Usage($"--replica is '{replica.Index}'; allowed: a whole number from 0 to {replicas - 1}");

    private Func<int, ReplicaAddress> AddressesOf(ParseResult arguments, int replicas) =>
        CommonOptions.AddressesOf(arguments.GetValue(_hosts), arguments.GetValue(_basePort), replicas);

    public static ReplicaId[] LeftOut(string? list) =>
    [
        .. HostNames.Split(list ?? "").Select(text =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                ? new ReplicaId(index)
                : throw ProblemException.Usage($"--without is '{list}'; allowed: indices of replicas, separated by commas")),
    ];

    private static void MakeRoom(IReadOnlyList<string> files, bool force)
    {
        var existing = files.Where(File.Exists).ToArray();
        if (existing.Length > 0 && !force)
            throw ProblemException.Usage($"{existing[0]} exists; --force overwrites it, --out DIR writes elsewhere");
        foreach (var file in existing)
            File.Delete(file);
    }
}
