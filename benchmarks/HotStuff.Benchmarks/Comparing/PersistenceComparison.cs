using System.Runtime.InteropServices;
using System.Text.Json;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Persistence;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>persistence</c>: the Akka.Persistence plugin on four replica processes, in turn with Akka.Persistence.Sql on PostgreSQL. Both have their
/// default settings. The properties are the arguments.
/// </summary>
internal sealed class PersistenceComparison
{
    /// <summary>The <c>hotstuff</c> executable.</summary>
    public string Tool { get; init; } = "hotstuff";

    /// <summary>The connection string of a scratch database.</summary>
    public string Postgres { get; init; } = "";

    /// <summary>Where the replicas keep their state: memory or disk.</summary>
    public string State { get; init; } = "memory";

    public int Rounds { get; init; } = 3;

    /// <summary>Seconds of load on each side before the first round, for the JIT compiler.</summary>
    public int WarmUp { get; init; } = 20;

    /// <summary>The first of 500 ports.</summary>
    public int Ports { get; init; } = 19000;

    public static async Task<int> RunAsync(string[] arguments)
    {
        using var interrupted = new CancellationTokenSource();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            interrupted.Cancel();
        });
        try
        {
            var comparison = new ConfigurationBuilder().AddCommandLine(arguments).Build()
                .Get<PersistenceComparison>(binder => binder.ErrorOnUnknownConfiguration = true);
            if (comparison is not { Postgres.Length: > 0 })
                throw new ArgumentException("--postgres CONNECTION-STRING is missing");
            Console.Write(await comparison.MeasureAsync(interrupted.Token));
            return 0;
        }
        catch (Exception problem)
        {
            // An unhandled exception would leave the servers running.
            await Console.Error.WriteLineAsync($"the comparison failed: {problem.Message}");
            return 1;
        }
    }

    private async Task<string> MeasureAsync(CancellationToken cancellation)
    {
        using var servers = new Servers(cancellation);
        var (tool, genesis) = (File.Exists(Tool) ? Path.GetFullPath(Tool) : Tool, servers.PathOf("genesis.json"));
        await servers.RunAsync(tool, $"keygen --replicas 4 --out . --base-port {Ports}");
        for (var i = 0; i < 4; i++)
            servers.Start(tool, $"node --machine events --state {State} --genesis genesis.json --key replica-{i}.key --data data-{i}");
        await using var client = new ReconnectingClient(new() { Genesis = Genesis.Load(genesis), ConnectTimeout = TimeSpan.FromMinutes(2) });
        await EmptyCommandAsync(0);

        var database = $"connection-string = {JsonSerializer.Serialize(Postgres)}, provider-name = PostgreSQL";
        await using var ours = new PersistentApplication(
            ConfigurationFactory.ParseString($"akka.persistence.hotstuff.genesis-file = {JsonSerializer.Serialize(genesis)}")
                .WithFallback(HotStuffPersistence.DefaultConfiguration),
            system => system.ReadJournalFor<HotStuffReadJournal>(HotStuffReadJournal.Identifier),
            cancellation);
        await using var sql = new PersistentApplication(
            ConfigurationFactory.ParseString($$"""
                akka.persistence {
                  journal { plugin = akka.persistence.journal.sql, sql { {{database}} } }
                  snapshot-store { plugin = akka.persistence.snapshot-store.sql, sql { {{database}} } }
                  query.journal.sql { {{database}} }
                }
                """).WithFallback(SqlPersistence.DefaultConfiguration),
            system => system.ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier),
            cancellation);

        var (loads, table) = (new Loads(cancellation), new ComparisonTable("PostgreSQL"));
        foreach (var side in (PersistentApplication[])[sql, ours])
        {
            await side.PrepareAsync();
            await loads.ThroughputAsync(side.PersistAsync, PersistentApplication.Actors, TimeSpan.FromSeconds(WarmUp));
        }

        for (var round = 0; round < Rounds; round++)
        {
            await AddAsync("`Persist`, 200 actors: events/s", side => loads.ThroughputAsync(side.PersistAsync, PersistentApplication.Actors));
            table.Add("200 commands in flight that change nothing: commands/s", await loads.ThroughputAsync(EmptyCommandAsync, 200));
            await AddAsync("recovery of 10,000 events: ms", side => loads.LatencyAsync(_ => side.RecoverAsync()));
            await AddAsync("one `Persist`: latency, ms", side => loads.LatencyAsync(side.PersistAsync));
            table.Add("one empty command (consensus alone): latency, ms", await loads.LatencyAsync(EmptyCommandAsync));
            await AddAsync("from `Persist` to `EventsByTag`: ms", side => side.TagDelayAsync());
        }

        return table.ToMarkdown();

        Task EmptyCommandAsync(int _) => client.SubmitAsync(new byte[1], cancellation).AsTask();

        async Task AddAsync(string row, Func<PersistentApplication, Task<double>> measure) => table.Add(row, await measure(ours), await measure(sql));
    }
}
