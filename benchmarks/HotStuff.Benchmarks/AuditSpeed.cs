using System.Diagnostics;
using System.Globalization;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>audit COMMANDS</c>: four replicas commit typed commands in three epochs, each with a new version of the rules. Then an audit of their
/// archive alternates with a bare execution of the same blocks, which are decoded beforehand and not verified.
/// </summary>
internal static class AuditSpeed
{
    private const int Versions = 3;
    private const int Callers = 2000;
    private const int Rounds = 5;

    public static async Task<int> RunAsync(int commands)
    {
        var folder = Directory.CreateTempSubdirectory("hotstuff-audit-");
        var plan = new AuditPlan(Path.Combine(folder.FullName, "genesis.json"), [Path.Combine(folder.FullName, "archive")]);
        await RecordAsync(plan, commands);
        var genesis = Genesis.Load(plan.GenesisFile);
        var records = new ArchiveReader(plan.Archives, genesis, Height.Genesis.Next).ReadAll().ToList();
        var epochs = new KnownEpochs(
            genesis, records.Where(record => record.Kind == RecordKind.Handover).Select(record => HandoverCodec.TryDecode(record.Content)!));
        Console.Write(plan.Run(new Sums()));
        for (var round = 0; round < Rounds; round++)
        {
            var state = OfflineState.CreateState(genesis, epochs, new Sums());
            var bare = Time(() => records.FindAll(record => record.Block is not null).ForEach(record => state.Execute(record.Block!)));
            var audit = Time(() => plan.Run(new Sums()));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"bare {bare:0.00} s, audit {audit:0.00} s: {bare / audit:P0}"));
        }

        folder.Delete(recursive: true);
        return 0;
    }

    private static double Time(Action work)
    {
        GC.Collect();
        var started = Stopwatch.GetTimestamp();
        work();
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    private static async Task RecordAsync(AuditPlan plan, int commands)
    {
        await using var cluster = await TestCluster.CreateAsync<Sums>(new TestClusterOptions
        {
            Chain = ChainOptions.Default,
            Configure = (replica, host) => host.Configuration["HotStuff:ArchiveDirectory"] = replica == 0 ? plan.Archives[0] : "",
        });
        File.Copy(cluster.GenesisFile, plan.GenesisFile);
        var client = new TypedClient(cluster.Client);
        for (var version = 1; version <= Versions; version++)
        {
            if (version > 1)
                await cluster.BeginVersionAsync(version);
            await Parallel.ForAsync(0, (commands / Versions) + 1, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (i, stop) =>
                await client.SendAsync(new Add($"account-{i % 10_000}", 1), cancellationToken: stop));
        }
    }

    private sealed record Add(string Name, long Number) : ICommand<long>;

    private sealed class Sums : TypedStateMachine
    {
        private readonly Table<string, long> _sums = new("sums");

        public override int LatestVersion => Versions;

        public long Apply(Add add) => _sums[add.Name] = _sums.GetValueOrDefault(add.Name) + (add.Number * Version);
    }
}
