using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>remote</c>: the Akka.Remote connections of consensus and of the management cluster.</summary>
internal sealed class RemotePalette : ICommandPalette
{
    private const int MaxQueuedLines = 1024;

    public string Name => "remote";

    public string Description => "The connections to other nodes";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("connections", "Lists the peers of each actor system, and whether they are reachable", ConnectionsAsync),
        Command("stats", "Shows each actor system's traffic, and what it dropped or rejected", Stats),
        Command("tail", "Prints a line when a peer connects or disconnects", Tail),
    ];

    private static async Task<CommandAnswer> ConnectionsAsync(
        OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var rows = new List<PeerRow>();
        if (context.Member is IOperatedNode node)
        {
            var peers = await node.PeersAsync(cancellation);
            rows.AddRange(peers.Links.Concat(peers.Observers).Select(link => new PeerRow(
                $"akka.tcp://{node.ConsensusSystem.Name}@{HostNames.WithPort(link.Address.Host, link.Address.Port)}", link.Proven)));
        }

        if (context.Member.Ops is { } ops)
            rows.AddRange(ops.Members.Where(peer => !peer.IsAt(ops.Address)).Select(peer => new PeerRow(peer.Address, peer.IsReachable)));
        return CommandResult.Table(rows, $"{rows.Count(row => row.Reachable)} of {rows.Count} are reachable");
    }

    private static CommandResult Stats(OperatorContext context) => CommandResult.Table(
        from system in context.Member.Systems
        let counters = TransportCounters.Of(system)
        select new
        {
            System = system.Name,
            counters.BytesSent,
            counters.BytesReceived,
            FramesUnsent = counters.Unsent,
            Rejections = Enum.GetValues<TransportRefusal>().Sum(counters.Refused),
        });

    private static LineStream Tail(OperatorContext context) => new(ChangesAsync(context.Member.Systems));

    private static async IAsyncEnumerable<string> ChangesAsync(
        IReadOnlyList<ActorSystem> systems, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var lines = Channel.CreateBounded<string>(
            new BoundedChannelOptions(MaxQueuedLines) { FullMode = BoundedChannelFullMode.DropOldest });
        var watchers = new List<IActorRef>();
        try
        {
            foreach (var system in systems)
                watchers.Add(ConnectionWatcher.Start(system, line => lines.Writer.TryWrite(line)));
            yield return $"watching the connections of {string.Join(" and ", systems.Select(system => system.Name))}";
            await foreach (var line in lines.Reader.ReadAllAsync(cancellation))
                yield return $"{LogTime.Of(TimeProvider.System.GetUtcNow())} {line}";
        }
        finally
        {
            foreach (var watcher in watchers)
                watcher.Tell(PoisonPill.Instance);
        }
    }

    private sealed record PeerRow(string Address, bool Reachable);
}
