using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Web.Tests;

/// <summary>The metrics of the node that the tests' server shows.</summary>
internal static class SampleNode
{
    // Most tests only need an ActorSystem that has not terminated.
    private static readonly ActorSystem Shared = FakeNode.CreateSystem();

    private static readonly Genesis Chain = KeyGenerator.Create(
        "fake", 4, new() { Limits = ChainOptions.Default.Limits with { MaxCommandBytes = 2000 }, Leaders = "round-robin" }, PortPlan.From(23_000).Local).Genesis;

    public static FakeNode Create() => new(Chain, Shared)
    {
        // More series than the default limit of an instrument.
        Counters = { Requests = new RequestCounters(new Labels([.. Enumerable.Range(0, 20).Select(i => $"Pay{i}")])) },
        DataDirectory = Directory.CreateTempSubdirectory("hotstuff-fake-").FullName,
        Peers = PeersSnapshot.Empty,
        Report = new NodeReport(
            new NodeStatus
            {
                Replica = new ReplicaId(1),
                View = new View(12),
                Leader = new ReplicaId(3),
                Committed = new Height(9),
                Executed = new Height(8),
                LockedView = new View(10),
                HighQcView = new View(11),
                PeersProven = 3,
                PendingCommands = 5,
                Timeouts = 2,
                Blocks = 7,
                CommandsExecuted = 70,
                Version = "1.2.3",
                Uptime = TimeSpan.FromSeconds(61),
                CpuSeconds = 1.5,
                RssBytes = 100 * 1024 * 1024,
            },
            new Holdings(3, 5, 512, 6, 0))
        {
            Connected = Set(0, 2, 3),
            Heard = Set(0, 2, 3),
            Storage = new(100_000, [new("all", 81_000)]),
            CommandUsage = new(2_000_000, [new("all", 5_000)]),
            Responses = [new("all", "withId", Used: 700, Limit: 900)],
            Protocol = new ProtocolStatus(
                new View(12),
                new ReplicaId(3),
                new Height(9),
                new View(10),
                new View(11),
                UncommittedBlocks: 3,
                PendingCommands: 5,
                Timeouts: 2,
                Proposed: 1)
            {
                CommittedView = new View(9),
            },
        },
        NewestBlocks = [Block(11, 10, 11, BlockState.Certified), Block(10, 9, 10, BlockState.Locked), Block(9, 8, 9, BlockState.Committed)],
    };

    public static HashSet<ReplicaId> Set(params int[] replicas) => [.. replicas.Select(index => new ReplicaId(index))];

    public static NodeReport WithPeers(NodeReport report, int[] heard, int[]? silent = null) => report with
    {
        Heard = Set(heard),
        Connected = Set([.. heard, .. silent ?? []]),
        Status = report.Status with { PeersProven = heard.Length + (silent?.Length ?? 0) },
    };

    public static BlockDescription Block(byte id, byte parent, long view, BlockState state) =>
        new(Id(id), Id(parent), new Height(id), new View(view), new ReplicaId(2), 100, 2048, state);

    private static BlockId Id(byte id) => new(new Digest([.. Enumerable.Repeat(id, Digest.Size)]));

    internal sealed record Labels(IReadOnlyList<string> Names) : IRequestLabels
    {
        public string Service => "Ledger";

        public OperationPeaks Operations { get; } = PeaksOf(Names.Count);

        public Action<int, RequestOutcome>? TimerRan { get; set; }

        public FailedTimer? FailedTimer { get; set; }

        public int IndexOf(ReadOnlySpan<byte> request) => throw new NotSupportedException();

        public RequestOutcome OutcomeOf(ReadOnlySpan<byte> result) => throw new NotSupportedException();

        private static OperationPeaks PeaksOf(int names)
        {
            var peaks = new OperationPeaks(names);
            peaks.Add(names - 1, operations: 70, budget: 100, unixMilliseconds: 0);
            return peaks;
        }
    }
}
