using System.Buffers;
using System.Collections.Concurrent;
using HotStuff.Client;
using HotStuff.Hosting;
using HotStuff.StateMachine;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Runs the code of docs/build/copy.md, in hosts on a chain in memory.</summary>
[Trait("Run", "long")]
public sealed class SubscriberTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<WebApplication> _hosts = [];
    private readonly Faults _faults = new();
    private InMemoryClient _chain = new(new Registry());

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        _directory.Dispose();
    }

    [Fact]
    public void The_code_of_the_page_is_in_this_file()
    {
        var own = Checkout.Read("tests/HotStuff.PublicApi.Tests/PrivateValues/SubscriberTests.cs").Split('\n').Select(line => line.Trim());
        var blocks = Checkout.Read("docs/build/copy.md").Split("```csharp").Skip(1).Select(block => block.Split("```")[0]).ToList();

        // The page's second part gives the class another first line.
        var other = Assert.Single(blocks.SelectMany(block => block.Split('\n')).Select(line => line.Trim()).Except(own));
        Assert.EndsWith("options) : DbContext(options), ISubscriber", other, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_document_follows_its_bill_from_database_to_database_and_leaves_the_last_with_its_row()
    {
        var (alpha, beta, gamma) = (await StartAsync("alpha"), await StartAsync("beta"), await StartAsync("gamma"));

        await IssueAsync(alpha, "b1", new Papers("tea"), "beta");
        await WhenAsync(alpha, "b1: tea");
        await WhenAsync(beta, "b1: tea");
        await WhenAsync(gamma, "b1: ");

        await ClientOf(beta).SendAsync(new Endorse("b1", "gamma"));
        await WhenAsync(gamma, "b1: tea");
        await WhenAsync(beta, "b1: ");

        await ClientOf(gamma).SendAsync(new Surrender("b1"));
        await Task.WhenAll(_hosts.Select(host => WhenAsync(host)));
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
    }

    [Fact]
    public async Task A_host_that_starts_again_deletes_what_was_erased_and_adds_what_has_arrived_while_it_was_down()
    {
        var (alpha, beta) = (await StartAsync("alpha"), await StartAsync("beta"));
        await IssueAsync(alpha, "erased", new Papers("tea"), "beta");
        await IssueAsync(alpha, "kept", new Papers("rice"), "beta");
        await WhenAsync(beta, "erased: tea", "kept: rice");

        // A test's host keeps its values in memory, so this also loses its disk.
        await beta.StopAsync();
        await ClientOf(alpha).SendAsync(new Surrender("erased"));
        await IssueAsync(alpha, "later", new Papers("salt"), "beta");
        beta = await StartAsync("beta");

        await WhenAsync(beta, "kept: rice", "later: salt");
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
        Assert.Single(_faults.Inserted, text => text == "beta: rice");
    }

    [Fact]
    public async Task A_subscriber_that_fails_after_each_commit_gets_every_value_once()
    {
        var (alpha, beta) = (await StartAsync("alpha"), await StartAsync("beta"));
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
        _faults.FailsAfterSaving = true;

        await IssueAsync(alpha, "b1", new Papers("tea"), "beta");
        await IssueAsync(alpha, "b2", new Papers("rice"), "beta");

        await WhenAsync(beta, "b1: tea", "b2: rice");
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
        Assert.Equal(["beta: rice", "beta: tea"], _faults.Inserted.Where(text => text.StartsWith('b')).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_row_and_a_value_that_the_database_rejects_degrade_the_host_and_delay_no_other_value_and_no_erasure()
    {
        var (alpha, beta) = (await StartAsync("alpha"), await StartAsync("beta"));
        await IssueAsync(alpha, "erased", new Papers("tea"), "beta");
        await WhenAsync(beta, "erased: tea");
        _faults.Rejected = "poison";

        await IssueAsync(alpha, "poison", new Papers("poison"), "beta");
        await Eventually.Holds(async () => (await HealthAsync(beta)).Split("has failed with").Length == 3);
        Assert.DoesNotContain("poison", await HealthAsync(beta), StringComparison.Ordinal);
        await IssueAsync(alpha, "later", new Papers("rice"), "beta");
        await ClientOf(alpha).SendAsync(new Surrender("erased"));
        await WhenAsync(beta, "erased: ", "without a row: rice");

        _faults.Rejected = null;
        await WhenAsync(beta, "later: rice", "poison: poison");
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
    }

    [Fact]
    public async Task A_hostile_senders_bytes_and_texts_stop_nothing()
    {
        var (alpha, beta) = (await StartAsync("alpha"), await StartAsync("beta"));

        var other = await IssueAsync(alpha, "b1", "no papers", "beta");
        var values = beta.Services.GetRequiredService<PrivateValueClient>();
        await (await values.OpenAsync(other)).DisposeAsync();
        await IssueAsync(alpha, "b\0", new Papers("te\0a"), "beta");

        await WhenAsync(beta, "b1: ", "b\uFFFD: te\uFFFDa");
        await Eventually.Holds(async () => await HealthAsync(beta) == "");
    }

    [Fact]
    public async Task Another_history_resets_the_rows_and_takes_the_values_of_the_lost_one_away()
    {
        await IssueAsync(await StartAsync("alpha"), "lost", new Papers("tea"));
        await WhenAsync(_hosts[0], "lost: tea");
        await StopAsync();

        _chain = new InMemoryClient(new Registry(), clock: new TestClock());
        var alpha = await StartAsync("alpha");
        await IssueAsync(alpha, "new", new Papers("rice"));

        await WhenAsync(alpha, "new: rice");
    }

    [Fact]
    public async Task A_subscriber_that_deletes_its_values_at_the_reset_of_a_running_host_gets_them_again()
    {
        var (machine, backup, memory) = (new Registry(), new ArrayBufferWriter<byte>(), new Memory());
        _chain = new InMemoryClient(machine);
        var alpha = await StartAsync("alpha", add: services => services.AddSingleton(memory).AddSubscriber<Memory>());
        var kept = await IssueAsync(alpha, "kept", new Papers("tea"));
        await Eventually.Holds(() => memory.Added.Count == 1);
        ((IStateMachine)machine).Snapshot(backup);
        await ClientOf(alpha).SendAsync(new Issue("lost", kept));
        await Eventually.Holds(() => memory.Rows.Contains("lost"));

        ((IStateMachine)machine).Restore(backup.WrittenSpan.ToArray());
        await ClientOf(alpha).SendAsync(new Issue("new", kept));

        await Eventually.Holds(() => memory.Added.Count == 2);
        Assert.Equal([kept, kept], memory.Added);
        await WhenAsync(alpha, "kept: tea", "new: tea");
    }

    [Fact]
    public async Task A_host_that_stops_cancels_the_call_of_its_subscriber_and_waits_for_it()
    {
        var memory = new Memory { Hangs = true };
        var alpha = await StartAsync("alpha", add: services => services.AddSingleton(memory).AddSubscriber<Memory>());
        await Eventually.Holds(() => memory.IsHanging);

        await alpha.StopAsync().Soon();

        Assert.False(memory.IsHanging);
    }

    [Fact]
    public async Task An_observers_host_gets_the_rows_and_keeps_no_value_of_the_time_when_it_had_a_grant()
    {
        var (alpha, beta) = (await StartAsync("alpha"), await StartAsync("beta"));
        await IssueAsync(alpha, "b1", new Papers("tea"), "beta");
        await WhenAsync(beta, "b1: tea");
        await beta.StopAsync();

        var observer = await StartAsync("beta", _chain.AsObserver("beta"));
        await IssueAsync(alpha, "b2", new Papers("rice"));

        await WhenAsync(observer, "b1: ", "b2: ");
        await Eventually.Holds(async () => await HealthAsync(observer) == "");
        Assert.Null(await ClientOf(observer).GetSelfAsync());
        Assert.Equal(new(TestAuthorities.OwnerOf("alpha"), "alpha"), await ClientOf(alpha).GetSelfAsync());
    }

    private static TypedClient ClientOf(WebApplication host) => host.Services.GetRequiredService<TypedClient>();

    private static async Task<PrivateValue> IssueAsync<T>(WebApplication host, string number, T papers, params string[] readers)
    {
        var value = await host.Services.GetRequiredService<PrivateValueClient>().ShareJsonAsync(papers, readers);
        await ClientOf(host).SendAsync(new Issue(number, value));
        return value;
    }

    private static async Task<string> HealthAsync(WebApplication host)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.NotEqual(HealthStatus.Unhealthy, report.Status);
        return string.Concat(report.Entries.Values.Select(entry => entry.Description));
    }

    /// <summary>Waits until the database has exactly these bills and documents.</summary>
    private static Task WhenAsync(WebApplication host, params string[] expected) => Eventually.Reaches(
        async () =>
        {
            await using var scope = host.Services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<Reports>();
            if ((await HealthAsync(host)).Contains("has not started", StringComparison.Ordinal))
                return "not started";
            var (bills, documents) = (await db.Bills.ToListAsync(), await db.Documents.ToListAsync());
            return string.Join(", ", bills.Select(bill => $"{bill.Number}: {documents.Find(one => one.Id == bill.Papers)?.Goods}")
                .Concat(documents.ExceptBy(bills.Select(bill => bill.Papers), one => one.Id).Select(one => $"without a row: {one.Goods}"))
                .Order(StringComparer.Ordinal));
        },
        content => content == string.Join(", ", expected.Order(StringComparer.Ordinal)),
        string.Join(", ", expected));

    private async Task<WebApplication> StartAsync(string member, InMemoryClient? client = null, Action<IServiceCollection>? add = null)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        var connection = $"Data Source={_directory.File($"{member}.db")};Pooling=false";
        builder.Services.AddTypedReplica<Registry>().AddSubscriber<Reports>().AddSqlite<Reports>(connection);
        builder.Services.ConfigureDbContext<Reports>(options => options.AddInterceptors(new Saving(member, _faults))).AddHealthChecks();
        add?.Invoke(builder.Services);
        builder.WebHost.UseTestServer().UseTestChain(client ?? _chain.As(member));
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    private async Task StopAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            await host.DisposeAsync();
        }

        _hosts.Clear();
    }

    public sealed record Papers(string Goods);
    public sealed record Bill(string Number, string Holder, PrivateValue Papers);
    public sealed record Issue(string Number, PrivateValue Papers) : ICommand;
    public sealed record Endorse(string Number, string To) : ICommand;
    public sealed record Surrender(string Number) : ICommand;

    public sealed class Registry : TypedStateMachine
    {
        private readonly Table<string, Bill> _bills = new("bills");
        private readonly PrivateValueTable _values = new();

        public void Apply(Issue issue) => _bills[issue.Number] = new Bill(issue.Number, Caller!.Owner, issue.Papers);

        public void Apply(Endorse endorse)
        {
            var bill = _bills[endorse.Number] = _bills[endorse.Number] with { Holder = FindChainOwner(endorse.To)!.Id };
            _values.Grant(bill.Papers, bill.Holder);
            _values.Revoke(bill.Papers, Caller!.Owner);
        }

        public void Apply(Surrender surrender) => _bills.Remove(surrender.Number);
    }

    public sealed record CopyState(int Id, string? Position = null, bool IsConsistent = false);
    public sealed record BillRow(string Id, string Number, string Holder, string Papers);
    public sealed record Document(string Id, string Goods);

    public sealed class Reports(DbContextOptions<Reports> options, PrivateValueClient values) : DbContext(options), IPrivateValueSubscriber
    {
        public DbSet<CopyState> State => Set<CopyState>();
        public DbSet<BillRow> Bills => Set<BillRow>();

        public async Task<string?> LoadPositionAsync(CancellationToken cancellationToken)
        {
            await Database.EnsureCreatedAsync(cancellationToken);
            return (await State.SingleAsync(cancellationToken)).Position;
        }

        public async Task ApplyAsync(CopyUpdate update, CancellationToken cancellationToken)
        {
            var rows = update.RowsOf<string, Bill>("bills");
            var hashes = rows.Select(row => row.Hash).ToList();
            await using var transaction = await Database.BeginTransactionAsync(cancellationToken);
            await (update.IsReset ? Bills : Bills.Where(bill => hashes.Contains(bill.Id))).ExecuteDeleteAsync(cancellationToken);
            foreach (var (hash, _, bill) in rows.Where(row => row.Row is not null))
                Add(new BillRow(hash, bill!.Number, bill.Holder, bill.Papers.ToKey()));
            Update(new CopyState(Id: 1, update.Position, update.IsConsistent));
            await SaveChangesAsync(cancellationToken);
            await transaction.CommitAsync(cancellationToken);
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<CopyState>().HasData(new CopyState(Id: 1));

        public DbSet<Document> Documents => Set<Document>();

        public IAsyncEnumerable<string> ListValuesAsync() => Documents.Select(document => document.Id).AsAsyncEnumerable();

        public async Task AddValueAsync(PrivateValue value, CancellationToken cancellationToken)
        {
            var papers = await values.OpenJsonAsync<Papers>(value, cancellationToken);
            Add(new Document(value.ToKey(), papers.Goods));
            await SaveChangesAsync(cancellationToken);
        }

        public Task EraseValuesAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
            Documents.Where(document => keys.Contains(document.Id)).ExecuteDeleteAsync(cancellationToken);

        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
            configurationBuilder.Properties<string>().HaveConversion<StorableText>();

        private sealed class StorableText() : ValueConverter<string, string>(text => text.Replace('\0', '\uFFFD'), text => text);
    }

    private sealed class Memory : IPrivateValueSubscriber
    {
        private readonly HashSet<string> _keys = [];

        public ConcurrentQueue<string> Rows { get; } = new();

        public ConcurrentQueue<PrivateValue> Added { get; } = new();

        public bool Hangs { get; init; }

        public bool IsHanging { get; private set; }

        public Task<string?> LoadPositionAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

        public async Task ApplyAsync(CopyUpdate update, CancellationToken cancellationToken)
        {
            if (update.IsReset)
                _keys.Clear();
            foreach (var row in update.RowsOf<string, Bill>("bills"))
                Rows.Enqueue(row.Key);
            IsHanging = Hangs;
            await Task.Delay(Hangs ? Timeout.Infinite : 0, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IsHanging = false;
        }

        public IAsyncEnumerable<string> ListValuesAsync() => _keys.ToAsyncEnumerable();

        public Task AddValueAsync(PrivateValue value, CancellationToken cancellationToken)
        {
            _keys.Add(value.ToKey());
            Added.Enqueue(value);
            return Task.CompletedTask;
        }

        public Task EraseValuesAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
        {
            _keys.ExceptWith(keys);
            return Task.CompletedTask;
        }
    }

    private sealed class Faults
    {
        public ConcurrentQueue<string> Inserted { get; } = new();

        public bool FailsAfterSaving { get; set; }

        public string? Rejected { get; set; }
    }

    private sealed class Saving(string member, Faults faults) : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            var entities = eventData.Context!.ChangeTracker.Entries().Select(entry => entry.Entity).ToList();
            if (faults.Rejected is { } text && entities.Exists(entity => $"{entity}".Contains(text, StringComparison.Ordinal)))
                throw new IOException($"the database rejects {text}");
            foreach (var document in entities.OfType<Document>())
                faults.Inserted.Enqueue($"{member}: {document.Goods}");
            return new(result);
        }

        public override ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
            faults.FailsAfterSaving && eventData.Context!.ChangeTracker.Entries<Document>().Any()
                ? throw new IOException("the connection broke after the commit")
                : new(result);
    }
}
