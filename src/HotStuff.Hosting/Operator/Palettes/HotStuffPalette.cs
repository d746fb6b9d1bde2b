using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>hotstuff</c>: the replica.</summary>
internal sealed class HotStuffPalette : ICommandPalette
{
    private static readonly CommandOption Digest = new(
        "-g", "--digest", null, "Also shows the digest of the state, which requires reading the whole state");
    private static readonly CommandOption MaxOption = new(
        "-n", "--blocks", "N", $"The number of blocks, 1 to {IOperatedNode.MaxBlocks} (default 10)");

    public string Name => "hotstuff";

    public string Description => "The replica of this node";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("status", "Shows version, view, leader, heights, peers and counters", Status, Digest),
        Command("view", "Shows the current view, and the views of the highest certificate and the lock", ShowView),
        Command("leader", "Shows the current leader and its addresses", Leader),
        Command("peers", "Lists the other replicas, and what was rejected on their connections", Peers),
        Command("epoch", "Shows the replica's current epoch and its voting replicas", ShowEpoch),
        Command("blocks", "Lists the newest blocks", Blocks, MaxOption),
        Command("mempool", "Shows what is queued in memory, and what was dropped", Mempool),
        Command("timeout now", "Expires the replica's view timer immediately", TimeoutNow) with { Changes = true },
        Command("pause", "Takes the replica out of consensus, as if it were disconnected", Pause) with { Changes = true },
        Command("resume", "Lets a paused replica take part again", Resume) with { Changes = true },
        Command("found", "Begins a new chain on a replica without data. Never use it after a loss", Found) with { Changes = true },
        ProcessPalette.Kill,
        Command("evidence", "Lists the evidence of replicas that signed conflicting messages", ShowEvidence),
    ];

    private static async Task<NodeStatus> StatusAsync(OperatorContext context, CancellationToken cancellation) =>
        (await context.Node.ReportAsync(withDigest: false, cancellation)).Status;

    private static async Task<CommandAnswer> Status(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var status = (await context.Node.ReportAsync(arguments.Has(Digest), cancellation)).Status;
        var epoch = context.Node.Configuration;
        return CommandResult.Fields(new
        {
            Replica = status.Replica.ToString(),
            Member = MemberOf(context, status.Replica),
            epoch.Chain,
            epoch.Protocol,
            epoch.Signatures,
            status.Version,
            Rules = status.RulesVersion,
            State = context.Node.IsPaused ? "paused" : "running",
            HungRequest = status.Hung?.ToString(),
            UptimeSeconds = Math.Round(status.Uptime.TotalSeconds, 1),
            View = status.View.Number,
            Leader = status.Leader.ToString(),
            LeaderMember = MemberOf(context, status.Leader),
            CommittedHeight = status.Committed.Number,
            ExecutedHeight = status.Executed.Number,
            status.CommandsExecuted,
            status.PendingCommands,
            status.Timeouts,
            status.PeersProven,
            Peers = epoch.Committee.Validators.Count(id => id != context.Node.Self),
            Checkpoint = status.Checkpoint.Number,
            OldestBlock = status.Oldest.Number,
            status.BlocksFetched,
            status.SnapshotsFetched,
            Evidence = status.EvidenceCount,
            status.OpsMembers,
            CpuSeconds = Math.Round(status.CpuSeconds, 1),
            RssMib = status.RssBytes / (1024 * 1024),
            StateDigest = status.StateDigest?.ToString(),
        });
    }

    private static async Task<CommandAnswer> ShowView(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var status = await StatusAsync(context, cancellation);
        return CommandResult.Fields(new
        {
            View = status.View.Number,
            Leader = status.Leader.ToString(),
            LeaderMember = MemberOf(context, status.Leader),
            HighestCertificate = status.HighQcView.Number,
            LockedView = status.LockedView.Number,
            CommittedHeight = status.Committed.Number,
            status.Timeouts,
        });
    }

    private static async Task<CommandAnswer> Leader(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var status = await StatusAsync(context, cancellation);
        var address = Locate(context, context.Node.Configuration.Find(status.Leader)!).Address;
        return CommandResult.Fields(new
        {
            Leader = status.Leader.ToString(),
            Member = MemberOf(context, status.Leader),
            View = status.View.Number,
            IsThisNode = status.Leader == context.Node.Self,
            Clients = address.At(address.Ports.Client),
            Commands = address.At(address.Ports.Command),
        });
    }

    private static CommandResult ShowEpoch(OperatorContext context)
    {
        var epoch = context.Node.Configuration;
        return CommandResult.Table(
            epoch.Validators.Select(listed => Locate(context, listed)).Select(validator => new
            {
                Replica = validator.Replica.ToString(),
                Member = MemberOf(context, validator.Replica),
                Clients = validator.Address.At(validator.Address.Ports.Client),
                IsThisNode = validator.Replica == context.Node.Self,
            }),
            $"epoch {epoch.Epoch.Number}: {epoch.Protocol}, {epoch.Signatures}, version {epoch.StateMachineVersion} of the state machine"
            + (context.Node is IEpochNode { IsRemoved: true } ? $"; {context.Node.Self} was removed"
                : epoch.Find(context.Node.Self) is null ? $"; {context.Node.Self} only follows it" : ""));
    }

    private static string? MemberOf(OperatorContext context, ReplicaId replica) => context.Node.Owners.Of(replica);

    private static Validator Locate(OperatorContext context, Validator listed) => (context.Node as IEpochNode)?.Locate(listed) ?? listed;

    private static async Task<CommandAnswer> Peers(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var links = (await context.Node.PeersAsync(cancellation)).Links.ToArray();
        var transport = TransportCounters.Of(context.Node.ConsensusSystem);
        string[] refused =
        [
            .. Counted<LinkRefusal>(context.Node.Links.Refused),
            .. Counted<TransportRefusal>(transport.Refused),
            .. transport.Unsent > 0 ? (string[])[$"{transport.Unsent} unsent"] : [],
        ];
        return CommandResult.Table(
            links.Select(link => new
            {
                Replica = link.Address.Replica.ToString(),
                Member = MemberOf(context, link.Address.Replica),
                Address = AddressOf(link.Address),
                link.Proven,
            }),
            $"{links.Count(link => link.Proven)} of {links.Length} are authenticated; "
            + $"{(refused.Length == 0 ? "nothing was refused" : $"refused: {string.Join(", ", refused)}")}"
            + (context.Node.Links.Refused(LinkRefusal.UnknownNonce) > 0
                ? $" ({LinkRefusal.UnknownNonce} counts duplicate answers to handshakes, which are normal while replicas start)"
                : ""));
    }

    private static string AddressOf(PeerAddress peer) => HostNames.WithPort(peer.Host, peer.Port);

    private static CommandResult Blocks(OperatorContext context, CommandArguments arguments)
    {
        var blocks = context.Node.Blocks(arguments.Number(MaxOption, 10, 1, IOperatedNode.MaxBlocks));
        return CommandResult.Table(
            blocks.Select(block => new
            {
                Height = block.Height.Number,
                View = block.View.Number,
                Block = block.Id.Hash.ToString(),
                Parent = block.Parent.Hash.ToString(),
                Proposer = block.Proposer.ToString(),
                Member = MemberOf(context, block.Proposer),
                block.Commands,
                block.Bytes,
                State = block.State.ToString().ToLowerInvariant(),
            }),
            blocks.Count == 0 ? "there are no blocks" : null);
    }

    private static async Task<CommandAnswer> Mempool(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var (status, holdings) = await context.Node.ReportAsync(withDigest: false, cancellation);
        var drops = MailboxDrops.Of(context.Node.ConsensusSystem);
        return CommandResult.Fields(new
        {
            Commands = status.PendingCommands,
            CommandBytes = holdings?.Bytes,
            UncommittedBlocks = holdings?.Blocks,
            holdings?.Shares,
            holdings?.Orphans,
            PeerMessagesDropped = drops.Peer,
            ClientMessagesDropped = drops.Client,
        });
    }

    private static async Task<CommandAnswer> TimeoutNow(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var status = await StatusAsync(context, cancellation);
        context.Node.GiveUpView();
        return CommandResult.Line(
            $"{context.Node.Self} gives up view {status.View.Number} of leader {context.Node.Owners.Label(status.Leader)}; "
            + "the others follow when a quorum does the same");
    }

    private static async Task<CommandAnswer> Found(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var self = context.Node.Self;
        var protocol = (await context.Node.ReportAsync(withDigest: false, cancellation)).Protocol
            ?? throw new CommandProblemException($"{self} is still starting; try again");
        // This is no error, because the first founders bring in the others.
        if (!protocol.IsBlank)
            return CommandResult.Line($"{self} needs no founding");
        if (!protocol.MayFound || EpochMemory.KnownTo(context.Node.Genesis).Latest.Epoch > protocol.Epoch)
        {
            throw new CommandProblemException(
                $"the chain has run before, so {self} cannot found it: {new Finding(ReplicaCondition.Blank).NextStep}");
        }

        context.Node.Found(protocol.Epoch);
        return CommandResult.Line($"{self} founds the chain, which begins when a quorum runs and f+1 replicas have founded it");
    }

    private static CommandResult Pause(OperatorContext context)
    {
        if (context.Node.IsPaused)
            throw new CommandProblemException($"{context.Node.Self} is paused already");
        context.Node.Pause();
        return CommandResult.Line($"{context.Node.Self} is paused; 'hotstuff resume' lets it take part again");
    }

    private static CommandResult Resume(OperatorContext context)
    {
        if (!context.Node.IsPaused)
            throw new CommandProblemException($"{context.Node.Self} is not paused");
        context.Node.Resume();
        return CommandResult.Line($"{context.Node.Self} takes part again");
    }

    private static CommandResult ShowEvidence(OperatorContext context)
    {
        var pieces = context.Node.Evidence;
        return CommandResult.Table(
            pieces.Select(piece => new EvidenceRow(
                piece.Culprit.ToString(),
                MemberOf(context, piece.Culprit),
                KindOf(piece),
                piece is DoubleProcess ? null : piece.View.Number)),
            pieces.Count == 0 ? "no replica has contradicted itself" : "to verify the evidence, run 'hotstuff evidence' in a shell");
    }

    private static string KindOf(Evidence piece) => piece switch
    {
        DoubleProposal => "two proposals",
        DoubleVote => "two votes",
        _ => "two processes",
    };

    private static IEnumerable<string> Counted<T>(Func<T, long> count)
        where T : struct, Enum => Enum.GetValues<T>().Where(reason => count(reason) > 0).Select(reason => $"{count(reason)} {reason}");

    private sealed record EvidenceRow(string Culprit, string? Member, string What, long? View);
}
