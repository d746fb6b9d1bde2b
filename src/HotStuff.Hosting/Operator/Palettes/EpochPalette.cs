using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>epoch</c>: changes a running chain's replicas, keys and rules.</summary>
internal sealed class EpochPalette : ICommandPalette
{
    private const string FileOperand = "FILE";

    // Enough for a new replica to connect. Operator commands do not wait for a long download.
    private static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(2);

    private static readonly CommandOption Merged = new(
        "-m", "--merge", FileOperand, "Merges the approvals from another operator's copy of the epoch file");

    /// <summary>Both the drafter and each approver name the owners.</summary>
    public static CommandOption VouchFor { get; } = new(
        "-w", "--vouch-for", "NAME,NAME", "The owners that cannot sign their new keys; confirm the digest with them before you approve");

    /// <summary>Binds an approval to the review, because the file can be replaced in between.</summary>
    public static CommandOption Reviewed { get; } = new(
        "-g", "--digest", "DIGEST", "Signs only if the file has this digest, which 'epoch review' prints");

    public string Name => "epoch";

    public string Description => "Changes to the chain's replicas, keys and rules";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("status", "Shows the epoch, its replicas, a pending change, and who may be switched off", On(StatusAsync)),
        Command("draft", "Writes the next epoch to a file and generates any new keys", On(EpochDraft.WriteAsync), EpochDraft.Options)
            with { Changes = true },
        Command("review", "Lists everything that the next epoch changes, without signing", On(Review))
            with { Operand = FileOperand, NeedsOperand = true },
        Command("approve", "Approves the next epoch with the key of this replica", On(Approve), Merged, Reviewed, VouchFor)
            with { Operand = FileOperand, NeedsOperand = true, Changes = true },
        Command("submit", "Starts the next epoch if enough replicas have approved it", On(SubmitAsync))
            with { Operand = FileOperand, NeedsOperand = true, Changes = true },
    ];

    /// <summary>Resolves a file name; throws unless it is beside the node's key file (or genesis file).</summary>
    /// <remarks>
    /// Local callers may be unauthenticated. The node therefore uses only a directory where users without access to its keys cannot plant
    /// files, especially keys.
    /// </remarks>
    public static string PathOf(IEpochNode node, string name)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(node.KeyFile))!;
        var path = Path.GetFullPath(name, folder);
        return Path.GetDirectoryName(path) == folder && name != "-"
            ? path
            : throw CommandProblemException.Usage(
                $"{FileOperand} is '{name}'; allowed: files in {folder}, beside {Path.GetFileName(node.KeyFile)}");
    }

    private static CommandHandler On(Func<IEpochNode, CommandArguments, CommandResult> handler) =>
        On((node, arguments, _) => Task.FromResult(handler(node, arguments)));

    private static CommandHandler On(Func<IEpochNode, CommandArguments, CancellationToken, Task<CommandResult>> handler) =>
        async (context, arguments, cancellation) =>
        {
            try
            {
                var node = context.Node as IEpochNode ?? throw new CommandProblemException("this node cannot change the epoch");
                return await handler(node, arguments, cancellation);
            }
            catch (Exception problem) when (problem is ConfigurationProblemException or HotStuffClientException)
            {
                throw new CommandProblemException(problem.Message);
            }
        };

    private static async Task<CommandResult> StatusAsync(IEpochNode node, CommandArguments arguments, CancellationToken cancellation)
    {
        var status = (await node.ReportAsync(withDigest: false, cancellation)).Status;
        var peers = await node.PeersAsync(cancellation);
        var links = peers.Links.Concat(peers.Observers).Where(link => link.Proven).Select(link => link.Address.Replica).ToList();
        var epoch = node.Configuration;
        var neighbours = node.Neighbours;
        var joining = neighbours.Next?.Committee.Validators.Except(epoch.Committee.Validators).ToList() ?? [];
        // Once a quorum of this epoch has signed a snapshot, the epoch's replicas can serve that snapshot without the departed replicas.
        var areNeeded = status.Checkpoint <= neighbours.End;
        var holders = neighbours.Left.Intersect(status.ValueHolders).ToList();
        var left = node.Owners.Labels(neighbours.Left);
        return CommandResult.Fields(
            new
            {
                Epoch = epoch.Epoch.Number,
                Validators = Names(epoch.Committee.Validators),
                Observers = Names(epoch.Observers.Select(observer => observer.Replica)),
                Replica = $"{node.Self}",
                Member = node.Owners.Of(node.Self),
                Height = status.Executed.Number,
                Connected = Names(links),
                NewInNextEpoch = Names(joining),
                Following = Names(joining.Intersect(links.Append(node.Self))),
                Left = Names(neighbours.Left),
                LeftMayBeSwitchedOff = neighbours.Left.Count == 0 ? (bool?)null : !areNeeded && holders.Count == 0,
                Pending = neighbours.Next is { } next ? $"epoch {next.Epoch.Number}, digest {new NextEpoch(next, []).Digest}" : null,
            },
            neighbours.Left.Count == 0 ? null
            : holders.Count > 0 ? $"{node.Owners.Labels(holders)} must stay for now: private values are not handed over yet"
            : areNeeded ? $"{left} must stay for now: the others may need blocks that only they have"
            : $"{left} may be switched off");
    }

    /// <summary>Reads a draft that can follow the given epoch.</summary>
    private static NextEpoch Load(string file, EpochConfiguration current)
    {
        var next = NextEpoch.Load(file);
        return EpochRules.WhyNot(current, next.Configuration) is { } wrong ? throw new CommandProblemException($"{file}: {wrong}") : next;
    }

    private static CommandResult Review(IEpochNode node, CommandArguments arguments)
    {
        var file = PathOf(node, arguments.Operand!);
        var current = node.Configuration;
        return CommandResult.Lines(Describe(file, Load(file, current), current, node.Founders));
    }

    private static string[] Describe(string file, NextEpoch next, EpochConfiguration current, IReadOnlyList<UnverifiedMember> founders) =>
    [
        EpochReview.Headline(file, next),
        EpochReview.ApprovedBy(next, current, founders),
        .. EpochReview.Changes(current.Terms, next.Configuration.Terms, founders),
    ];

    private static CommandResult Approve(IEpochNode node, CommandArguments arguments)
    {
        var file = PathOf(node, arguments.Operand!);
        var current = node.Configuration;
        var next = Load(file, current);
        if (EpochReview.WhyNotReviewed(next, arguments.Text(Reviewed)) is { } swapped)
            throw new CommandProblemException($"{file}: {swapped}");
        var vouchedFor = HostNames.Split(arguments.Text(VouchFor) ?? "");
        if (OwnerRules.WhyNotApprove(current.Terms, next.Configuration.Terms, node.Founders, vouchedFor) is { } unproven)
            throw new CommandProblemException($"{file}: {unproven}");
        if (arguments.Text(Merged) is { } other)
            next = next.Merge(NextEpoch.Load(PathOf(node, other)));
        (next, var renewed) = node.Approve(next, file);
        next.Save(file);
        var terms = next.Configuration;
        string[] made = renewed is null
            ? []
            : [$"{renewed}: private, for {node.Self} only; the node switches to it when epoch {terms.Epoch.Number} starts"];
        return CommandResult.Lines(
            [.. made, .. Describe(file, next, current, node.Founders)],
            next.ProblemWith(current, EpochReview.NamesIn(terms.Terms, node.Founders))
                ?? "no approval is missing: 'epoch submit' starts the epoch");
    }

    private static async Task<CommandResult> SubmitAsync(IEpochNode node, CommandArguments arguments, CancellationToken cancellation)
    {
        var next = NextEpoch.Load(PathOf(node, arguments.Operand!));
        var number = next.Configuration.Epoch.Number;
        var outcome = await new EpochSubmission(node.Replicas, next) { LocalProposer = node.Propose }.ProposeAsync(CatchUp, cancellation);
        return outcome.Stage switch
        {
            EpochStage.AlreadyBegun =>
                CommandResult.Line($"epoch {number} has begun already{(outcome.Reason is { } stands ? $", but {stands}" : "")}"),
            EpochStage.Submitted => CommandResult.Line(
                $"epoch {number} was submitted; 'epoch status' shows when it has begun"
                + string.Concat(outcome.Warnings.Select(warning => $"; warning: {warning}"))),
            _ => throw new CommandProblemException(outcome.Advice is { } advice ? $"{outcome.Reason}; {advice}" : outcome.Reason!),
        };
    }

    private static IReadOnlyList<string> Names(IEnumerable<ReplicaId> replicas) => [.. replicas.Order().Select(replica => $"{replica}")];
}

/// <summary><c>epoch draft</c>: writes the next epoch's file and new keys.</summary>
internal static class EpochDraft
{
    private static readonly CommandOption Replaced = new(
        "-r", "--replace", "I,J", "The replicas to replace, by number; each replacement gets a new number and new keys");
    private static readonly CommandOption Added = new("-a", "--add", "N", "The number of replicas to add");
    private static readonly CommandOption Removed = new("-d", "--remove", "I,J", "The replicas or observers to remove, by number");
    private static readonly CommandOption AsObservers = new(
        "-s", "--as-observers", null, "With --add: the new nodes are observers, which read the whole chain and never vote");
    private static readonly CommandOption Promoted = new("-u", "--promote", "I,J", "The observers that become validators, by number");
    private static readonly CommandOption Rotated = new("-k", "--rotate", "I,J", "The replicas that get new keys, by number");
    private static readonly CommandOption Hosts = new(
        "-n", "--hosts", "HOST,HOST", "The new replicas' hosts, in order (default 127.0.0.1)");
    private static readonly CommandOption BasePort = new(
        "-b",
        "--base-port",
        "PORT",
        "The start of a range of 500 ports for the new replicas; by default their ports follow the existing replicas' pattern");
    private static readonly CommandOption Open = new("-w", "--open", null, OpenChain.OptionHelp);
    private static readonly CommandOption Protocol = new(
        "-p", "--protocol", "NAME", $"The new protocol variant: {string.Join(", ", ProtocolRules.Names)}");
    private static readonly CommandOption Leaders = new(
        "-l", "--leaders", "NAME", $"The new leader election policy: {string.Join(", ", LeaderElections.Names)}");
    private static readonly CommandOption Version = new(
        "-v", "--state-machine-version", "N", "Activates a later version of the state machine's rules");
    private static readonly CommandOption Out = new(
        "-o", "--out", "FILE", "The output file, by default epoch-N.json for epoch N; new keys are written next to it");

    private static readonly CommandOption[] Changes = [Replaced, Added, Removed, Rotated, Promoted, Protocol, Leaders, Version];

    public static CommandOption[] Options { get; } =
    [
        Replaced, Added, Removed, Rotated, AsObservers, Promoted, Hosts, BasePort, Open, Protocol, Leaders, Version, EpochPalette.VouchFor,
        Out,
    ];

    /// <exception cref="CommandProblemException">An argument is not allowed.</exception>
    /// <exception cref="ConfigurationProblemException">A change is not possible, or a file cannot be written.</exception>
    public static async Task<CommandResult> WriteAsync(IEpochNode node, CommandArguments arguments, CancellationToken cancellation)
    {
        if (!Changes.Any(arguments.Has))
        {
            var allowed = string.Join(", ", Changes.Select(option => option.LongName));
            throw CommandProblemException.Usage($"no change was specified; use one of {allowed}");
        }

        var current = node.Configuration;
        var file = EpochPalette.PathOf(node, arguments.Text(Out) ?? EpochFile.NameOf(current.Epoch.Next));
        EpochFile.RequireNew(file);
        var changes = new ValidatorChanges
        {
            Replaced = arguments.Text(Replaced),
            Added = arguments.Number(Added, 0, 1, Committee.MaxSize),
            Removed = arguments.Text(Removed),
            Rotated = arguments.Text(Rotated),
            Promoted = arguments.Text(Promoted),
            AddsObservers = arguments.Has(AsObservers),
            Hosts = arguments.Text(Hosts),
            BasePort = arguments.Has(BasePort) ? arguments.Number(BasePort, 0, 1024, PortPlan.MaxBasePort) : null,
        };
        int? version = arguments.Has(Version) ? arguments.Number(Version, 0, 1, int.MaxValue) : null;
        var drafted = changes.Make(current);
        var vouchedFor = HostNames.Split(arguments.Text(EpochPalette.VouchFor) ?? "");
        var next = NextEpoch.DraftWithObservers(
            current,
            drafted.Observers,
            drafted.Keys?.Validators,
            arguments.Text(Protocol),
            arguments.Text(Leaders),
            stateMachineVersion: version,
            commitments: drafted.Keys?.Commitments,
            owners: new OwnerChanges { Replacements = drafted.Replacements, VouchedFor = vouchedFor });
        if (!arguments.Has(Open))
            OpenChain.RequireNoExposure(current.Terms, ReplicaMoves.None, OpenChain.HostsOf(next.Configuration.Terms));
        await RequireCurrentAsync(node, current, cancellation);
        return CommandResult.Lines(
            [.. drafted.Save(file, next), .. EpochReview.Changes(current.Terms, next.Configuration.Terms, node.Founders)]);
    }

    /// <summary>A replica that has missed an epoch change would draft an epoch that has already begun.</summary>
    private static async Task RequireCurrentAsync(IEpochNode node, EpochConfiguration own, CancellationToken cancellation)
    {
        var chain = await node.Replicas.AskAsync(next: null, cancellation);
        if (chain.Configuration.Epoch > own.Epoch)
        {
            throw new CommandProblemException(
                $"{node.Self} is in epoch {own.Epoch.Number}, but epoch {chain.Configuration.Epoch.Number} has begun; "
                + "try again when it has caught up");
        }

        if (chain.WhyOutdated is { } outdated)
            throw new CommandProblemException(outdated);
        if (chain.WhyUnconfirmed is { } doubt)
            throw new CommandProblemException($"{doubt}; start the others or check the connection to them, and try again");
    }
}
