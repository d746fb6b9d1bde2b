using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Web;

namespace HotStuff;

/// <summary>Parts of a node, with the arguments that most tests do not care about.</summary>
internal static class NodeShortcuts
{
    extension(ConsensusSystem)
    {
        public static ActorSystem Start(
            NodeSettings settings, PeerAddress self, IReadOnlyList<PeerAddress> peers, ProtocolLimits limits, IReadOnlyList<string>? loggers = null) =>
            ConsensusSystem.Start(NodeEnvironment.Real, settings, self, peers, limits, () => WireLimits.MaxFrameBytes(limits), null, loggers);
    }

    extension(OpsSystem)
    {
        public static OpsSystem Start(
            NodeSettings settings, string host, int port, IReadOnlyList<string> seeds, IReadOnlyList<string>? loggers = null, string role = "replica") =>
            OpsSystem.Start(settings, host, port, seeds, loggers, role, null);
    }

    extension(CommandTraces)
    {
        public static CommandTraces? Create(TracesSettings settings, ReplicaId replica) =>
            CommandTraces.Create(settings, replica, HostRuntime.Default.Time);
    }

    extension(WebServer)
    {
        public static Task<WebServer> StartAsync(HttpSettings settings, IOperatedNode node) =>
            WebServer.StartAsync(settings, HttpFiles.Load(settings), node, CancellationToken.None);
    }

    public static bool TrySendQueryReply(
        this ClientConnection connection, long id, Height height, ReadOnlyMemory<byte> result, QueryOutcome outcome = QueryOutcome.Answered) =>
        connection.TrySendAnswer(new QueryAnswered(connection, id, height, result) { Outcome = outcome });
}
