using System.Diagnostics;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Sharding;
using Xunit.Abstractions;

namespace HotStuff.Persistence.Tests;

/// <summary>Moves samples/Sharding from SQLite, or in the large form from PostgreSQL: docs/internals/testing.md, "A large import".</summary>
[Trait("Run", "long")]
public sealed class MovingSampleTests(ITestOutputHelper output) : IDisposable
{
    private const int DepositsPerWrite = 100;

    private static readonly long? LargeEvents = Environment.GetEnvironmentVariable("IMPORT_EVENTS") is { } count ? long.Parse(count) : null;
    private static readonly int Accounts = LargeEvents is null ? 20 : 1000;

    // Each account gets this many events before the projection stops, and most get as many afterwards.
    private static readonly long Half = (LargeEvents ?? 4000) / Accounts / 2 / DepositsPerWrite * DepositsPerWrite;

    private readonly TemporaryDirectory _folder = new();
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private readonly long[] _deposits = new long[Accounts];
    private readonly long[] _projected = new long[Accounts];
    private Offset _offset = Offset.NoOffset();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task After_a_killed_and_resumed_import_all_accounts_and_a_projection_continue()
    {
        var database = LargeEvents is null
            ? new Database($"Data Source={_folder.File("bank.db")};Pooling=false;Default Timeout=120", IsSqlite: true)
            : new Database($"Host=127.0.0.1;Port={Environment.GetEnvironmentVariable("PGPORT") ?? throw new InvalidOperationException("PGPORT is not set")}", IsSqlite: false);
        await RunBankAsync((akka, port) => akka.WithBank(database, port, port), CollectAsync);
        output.WriteLine($"{_time.Elapsed}: collected {_deposits.Sum()} deposits");

        var (chain, replicas) = (_folder.File("chain"), LargeEvents is null ? 1 : 4);
        var genesis = Path.Combine(chain, "genesis.json");
        try
        {
            (await HotStuffProcess.RunAsync(
                Eventually.Deadline, "up", "--dir", chain, "--machine", "events", "--replicas", $"{replicas}", "--base-port", $"{FreePorts.BasePort(replicas)}")).Succeeded();
            await ImportAsync(database, genesis, "copying events: ", atLeast: _deposits.Sum() / 10);
            _offset = Offset.Sequence(await ImportAsync(database, genesis, "new offset: ", atLeast: 0));

            await RunBankAsync((akka, port) => akka.WithBank(genesis, port, port), async system =>
            {
                await ForEachAccountAsync(account => DepositAsync(system, account, 1));
                await ProjectAsync(system, HotStuffReadJournal.Identifier);
            });
        }
        finally
        {
            await HotStuffProcess.RunAsync(Eventually.Deadline, "down", "--dir", chain);
        }
    }

    private static Task ForEachAccountAsync(Func<int, Task> action) => Parallel.ForAsync(
        0, Accounts, new ParallelOptions { MaxDegreeOfParallelism = LargeEvents is null ? 1 : 16 }, async (account, _) => await action(account));

    private static async Task RunBankAsync(Func<AkkaConfigurationBuilder, int, AkkaConfigurationBuilder> setup, Func<ActorSystem, Task> use)
    {
        const string Settings = """
            akka.persistence.query.journal.sql.journal-sequence-retrieval.query-delay = 200ms
            akka.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms }
            akka.cluster.sharding { retry-interval = 200ms, waiting-for-state-timeout = 1m, updating-state-timeout = 1m }
            """;
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("bank", akka => setup(akka.WithActors(StartJournalAsync), FreePorts.BasePort(1)).AddHocon($"{App.Patient}\n{Settings}", HoconAddMode.Prepend));
        using var host = builder.Build();
        await host.StartAsync();
        try
        {
            await use(host.Services.GetRequiredService<ActorSystem>());
        }
        finally
        {
            await host.StopAsync();
        }
    }

    // The SQL read journal waits only a few seconds for the journal's tables.
    private static Task StartJournalAsync(ActorSystem system, IActorRegistry registry) => Akka.Persistence.Persistence.Instance.Apply(system)
        .JournalFor("").Ask<RecoverySuccess>(self => new ReplayMessages(1, 0, 0, "none", self), Eventually.Deadline, default);

    // Every tenth account loses the first half of its events. Every twentieth gets no second half, so the read journal does not list it.
    private async Task CollectAsync(ActorSystem system)
    {
        for (var done = 0; done < Half; done += DepositsPerWrite)
            await ForEachAccountAsync(account => DepositAsync(system, account, DepositsPerWrite));
        await ProjectAsync(system, Database.ReadJournal);

        var plugins = Akka.Persistence.Persistence.Instance.Apply(system);
        for (var account = 9; account < Accounts; account += 10)
        {
            var load = new LoadSnapshot($"account-{account}", SnapshotSelectionCriteria.Latest, Half);
            await Eventually.Holds(async () => (await plugins.SnapshotStoreFor("").Ask<LoadSnapshotResult>(load).Soon()).Snapshot?.Metadata.SequenceNr == Half);
            await plugins.JournalFor("").Ask<DeleteMessagesSuccess>(self => new DeleteMessagesTo(load.PersistenceId, Half, self), Eventually.Deadline, default);
        }

        for (var done = 0; done < Half; done += DepositsPerWrite)
            await ForEachAccountAsync(account => account % 20 == 19 ? Task.CompletedTask : DepositAsync(system, account, DepositsPerWrite));
        // No snapshot covers these.
        await ForEachAccountAsync(account => account % 20 == 19 ? Task.CompletedTask : DepositAsync(system, account, 3));
    }

    /// <summary>The nth deposit has n cents more than the account's number, so the balance and each event show what came before.</summary>
    private async Task DepositAsync(ActorSystem system, int account, int count)
    {
        var deposits = Enumerable.Range(0, count).Select(_ => new Deposit(account + ++_deposits[account])).ToArray();
        var balance = await ActorRegistry.For(system).Get<Account>().Ask<long>(new ShardingEnvelope($"{account}", deposits)).Soon();
        Assert.Equal(_deposits[account] * (_deposits[account] + 1 + (2 * account)) / 2, balance);
    }

    private async Task ProjectAsync(ActorSystem system, string readJournal)
    {
        await system.ReadJournalFor<ICurrentEventsByTagQuery>(readJournal).CurrentEventsByTag(DepositTagger.Tag, _offset).RunForeach(one =>
        {
            var account = int.Parse(one.PersistenceId["account-".Length..]);
            Assert.True(one.SequenceNr == ++_projected[account] && one.Event.Equals(new Deposited(account + one.SequenceNr)));
            _offset = one.Offset;
        }, system).WaitAsync(5 * Eventually.Deadline);
        Assert.Equal(_deposits, _projected);
    }

    /// <summary>Runs the import until it prints a high enough number after the prefix, and kills it.</summary>
    private async Task<long> ImportAsync(Database database, string genesis, string prefix, long atLeast)
    {
        var program = Path.Combine(Checkout.OutputOf("samples/Sharding"), "Sharding");
        var start = new ProcessStartInfo(
            program, ["--move", "in", database.IsSqlite ? "--sqlite" : "--postgres", database.ConnectionString, "--genesis", genesis, "--offset", $"{_offset}"]);
        // 64 MiB for any number of events.
        start.Environment["DOTNET_GCHeapHardLimit"] = "4000000";
        using var import = new SampleProcess(start);
        using var process = Process.GetProcessById(import.Id);
        while (true)
        {
            var line = await import.LineWithAsync("");
            output.WriteLine($"{_time.Elapsed}: {line} {MemoryOf(process)}");
            if (line.StartsWith(prefix, StringComparison.Ordinal) && long.Parse(line[prefix.Length..].Split(' ')[0]) is var number && number >= atLeast)
                return number;
        }
    }

    private static string MemoryOf(Process process)
    {
        try
        {
            process.Refresh();
            return $"({process.WorkingSet64 >> 20} MiB resident)";
        }
        catch (InvalidOperationException)
        {
            return "(exited)";
        }
    }
}
