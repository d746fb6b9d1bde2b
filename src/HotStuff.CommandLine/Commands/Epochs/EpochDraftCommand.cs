using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch draft</c>: writes the next epoch's file and new keys.</summary>
internal sealed class EpochDraftCommand : HostCommand
{
    private readonly CurrentReplicas _current = new();
    private readonly Option<string?> _replace = NewOption.OptionalText(
        "--replace", "The replicas to replace, by number; each replacement gets a new number and new keys", "I,J");

    private readonly Option<int?> _add = NewOption.OptionalInteger("--add", "The number of replicas to add", 1, Committee.MaxSize);
    private readonly Option<string?> _remove = NewOption.OptionalText(
        "--remove", "The replicas or observers to remove, by number", "I,J");

    private readonly Option<bool> _asObservers = NewOption.Flag(
        "--as-observers",
        "With --add or --add-member: the new nodes are observers, which read the whole chain and never vote; "
        + "a member file's authority still joins");

    private readonly Option<string?> _promote = NewOption.OptionalText(
        "--promote", "The observers that become validators, by number", "I,J");

    private readonly Option<string?> _rotate = NewOption.OptionalText("--rotate", "The replicas that get new keys, by number", "I,J");
    private readonly Option<string?> _hosts = NewOption.OptionalText(
        "--hosts",
        "The new replicas' host names or addresses, in order, separated by commas; "
        + "by default all use 127.0.0.1, on different ports",
        "HOST,HOST");

    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port",
        "The start of a range of 500 ports for the new replicas; by default their ports follow the existing replicas' pattern",
        1024,
        PortPlan.MaxBasePort);

    private readonly Option<string?> _protocol = NewOption.OptionalChoice(
        "--protocol", "The new protocol variant", "NAME", [.. ProtocolRules.Names]);
    private readonly Option<string?> _leaders = NewOption.OptionalChoice(
        "--leaders", "The new leader election policy", "NAME", [.. LeaderElections.Names]);
    private readonly Option<int?> _version = NewOption.OptionalInteger(
        "--state-machine-version",
        "Activates a later version of the state machine's rules, which the replicas' binaries must support",
        1,
        int.MaxValue);

    private readonly Option<bool> _distributed = NewOption.Flag(
        "--distributed",
        "For bls signatures: omits the key shares, which the operators then generate together with keygen --distributed --epoch");

    private readonly Option<bool> _refresh = NewOption.Flag(
        "--refresh",
        "Like --distributed, but keeps the replicas and the group key: only the key shares change, so stolen old shares become useless");

    private readonly HsmOption _hsm = HsmOption.ForReplicas("the keys of --rotate, --replace and --add");
    private readonly MoveOption _moves = new();
    private readonly MemberOptions _owners = new();
    private readonly OwnerOptions _identities = new();
    private readonly LimitOptions _limits = new();
    private readonly Option<string?> _out = DraftFile.Option("; new keys are written next to it");

    public EpochDraftCommand()
        : base("draft", "Writes the next epoch to a file and generates any new keys. Does not change the chain.")
    {
        _current.AddTo(this);
        Add([_replace, _add, _remove, _rotate, _moves.Option, .. _owners.All, _asObservers, _promote, _hosts, _basePort]);
        Add(_moves.Open, _out, _hsm.Option, _hsm.Adopted);
        Add([.. _identities.Changes, _identities.VouchFor]);
        Add(OptionGroup.Chain, [_protocol, _leaders, _version, .. _limits.OfEpoch]);
        Add(OptionGroup.Ceremony, _distributed, _refresh);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff epoch draft --genesis genesis.json --replace 3 --hosts e.example",
        "hotstuff epoch draft --genesis genesis.json --add 3 --hosts e.example,f.example,g.example",
        "hotstuff epoch draft --genesis genesis.json --add-member epsilon.member.json",
        "hotstuff epoch draft --genesis genesis.json --add 1 --as-observers --hosts audit.example",
        "hotstuff epoch draft --genesis genesis.json --promote 4 --remove 3",
        "hotstuff epoch draft --genesis genesis.json --rotate 2",
        "hotstuff epoch draft --genesis genesis.json --replace-authority alpha=KEY",
        "hotstuff epoch draft --genesis genesis.json --move 2=g.example",
        "hotstuff epoch draft --genesis genesis.json --state-machine-version 2",
        "hotstuff epoch draft --genesis genesis.json --replace 3 --hosts e.example --distributed",
        "hotstuff epoch draft --genesis genesis.json --refresh",
        "hotstuff epoch draft --genesis genesis.json --command-bytes 1MiB",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var changes = ReadValidatorChanges(arguments);
        CheckChanges(arguments);
        changes.RequireNamedOnce();
        var owners = _owners.Read(arguments) with { JoinAsObservers = changes.AddsObservers };
        var moves = _moves.Read(arguments);
        var identities = owners.AddTo(_identities.Read(arguments));
        var chain = _current.Read(arguments);
        var status = await CurrentReplicas.AskAsync(chain, cancellationToken);
        if (status.WhyUnconfirmed is { } doubt)
            throw new ProblemException($"{doubt}; start the others or check the connection to them, and try again");
        var current = status.Configuration;
        var file = DraftFile.NameOf(arguments, _out, current.Epoch.Next);

        var distributed = arguments.GetValue(_distributed) || arguments.GetValue(_refresh) || owners.NeedsCeremony(current);
        if (distributed && !SignatureSuites.Get(current.Signatures).HasCommitments)
        {
            throw ProblemException.Usage(
                $"--distributed and --refresh require {CeremonyTerms.Signatures} signatures; "
                + $"this chain uses {current.Signatures}, so use --rotate to give a replica new keys");
        }

        if (arguments.GetValue(_refresh) && current.Committee.Size == 1)
            throw ProblemException.Usage("--refresh needs at least two replicas: a single replica's share is the group key itself");
        var drafted = owners.AddTo(changes, current).Make(current, renewsShares: distributed && !arguments.GetValue(_refresh));
        if (distributed && drafted.ObserverKeys.Count > 0)
            throw ProblemException.Usage("--add with --as-observers cannot be combined with a key ceremony; draft two epochs");
        var members = drafted.Keys;
        var limits = _limits.ReadNext(arguments, current.Limits);
        RequireNoSwap(current.Limits.Authorities?.Keys ?? [], limits.Authorities?.Keys ?? []);
        var next = NextEpoch.DraftWithObservers(
            current,
            drafted.Observers,
            members?.Validators,
            arguments.GetValue(_protocol),
            arguments.GetValue(_leaders),
            owners.AddTo(limits, current),
            arguments.GetValue(_version),
            members?.Commitments,
            owners: identities with { Founders = chain.Genesis.Founders, Replacements = drafted.Replacements });
        next = moves.ListIn(next, current);
        _moves.CheckHosts(arguments, current.Terms, chain.Genesis.Moves, OpenChain.HostsOf(next.Configuration.Terms));
        drafted.RequireUnusedKeys([.. status.Epochs?.All ?? [], current], next);

        CommonOptions.MakeDirectory(_out.Name, Path.GetDirectoryName(Path.GetFullPath(file))!);
        var plan = distributed ? EpochPlan.Of(next.Configuration, drafted.Renewed, arguments.GetValue(_refresh)) : null;
        if (plan is not null)
            SavePlan(file, plan, drafted, current);
        else
            Console.Out.WriteLine(string.Join(Environment.NewLine, drafted.Save(file, next)));
        Terminal.Lines(EpochReview.Changes(current.Terms, plan?.Terms ?? next.Configuration.Terms, chain.Genesis.Founders));
        foreach (var line in owners.Describe(file, current, next.Configuration))
            Console.Out.WriteLine(line);
        return ExitCode.Ok;
    }

    /// <summary>A new key in the list is a new member, which would not get the rows and request identifiers of the old key.</summary>
    private static void RequireNoSwap(IReadOnlyList<string> current, IReadOnlyList<string> next)
    {
        if (current.Except(next, StringComparer.Ordinal).Any() && next.Except(current, StringComparer.Ordinal).Any())
        {
            throw ProblemException.Usage(
                "--authorities would remove one member and add another: to give a member a new key, use --replace-authority NAME=KEY; "
                + "to exchange members, add the new one in one epoch, and remove the old one in the next");
        }
    }

    private ValidatorChanges ReadValidatorChanges(ParseResult arguments) => new()
    {
        Replaced = arguments.GetValue(_replace),
        Added = arguments.GetValue(_add) ?? 0,
        Removed = arguments.GetValue(_remove),
        Rotated = arguments.GetValue(_rotate),
        Promoted = arguments.GetValue(_promote),
        AddsObservers = arguments.GetValue(_asObservers),
        Hosts = arguments.GetValue(_hosts),
        BasePort = arguments.GetValue(_basePort),
        Token = _hsm.Read(arguments),
    };

    private static void SavePlan(string file, EpochPlan plan, DraftedValidators drafted, EpochConfiguration current)
    {
        plan.Save(file);
        Console.Out.WriteLine(
            $"{file}: epoch {plan.Terms.Epoch.Number} with {EpochReview.NodesOf(plan.Terms)}, without share keys");
        var command = $"hotstuff keygen --distributed --epoch {Shell.Word(Path.GetFileName(file))}";
        // Admitted members take part with hotstuff member check.
        foreach (var validator in plan.Terms.Validators.Where(one => one.IdentityKey is "" || current.FindNode(one.Replica) is not null))
        {
            var own = validator.IdentityKey.Length > 0
                ? $"--key replica-{validator.Replica.Index}.key"
                : $"--replica {validator.Replica.Index}";
            Console.Out.WriteLine($"for the operator of {validator.Replica}: {command} {own} --exchange DIR");
        }

        foreach (var line in drafted.Addresses(plan.Terms.Validators))
            Console.Out.WriteLine(line);
    }

    private void CheckChanges(ParseResult arguments)
    {
        Option[] members = [_replace, _add, _remove, _rotate, _promote, .. _owners.All];
        Option[] changes =
            [.. members, .. _identities.Changes, _moves.Option, _protocol, _leaders, _version, _distributed, _refresh, .. _limits.OfEpoch];
        if (!changes.Any(arguments.IsGiven))
            throw ProblemException.Usage($"no change was specified; use one of {string.Join(", ", changes.Select(option => option.Name))}");
        if (arguments.GetValue(_refresh) && members.FirstOrDefault(arguments.IsGiven) is { } other)
            throw ProblemException.Usage(
                $"--refresh cannot be combined with {other.Name}: the group key can only be kept if the replicas stay the same");
        if (arguments.IsGiven(_hsm.Option) && !((Option[])[_rotate, _replace, _add]).Any(arguments.IsGiven))
            throw ProblemException.Usage("--hsm needs --rotate, --replace or --add; an authority's key comes from client-key --hsm");
        if (arguments.GetValue(_distributed) && arguments.IsGiven(_rotate))
            throw ProblemException.Usage(
                "--distributed cannot be combined with --rotate; use --replace to replace the replica with a new one");
    }
}
