using System.Collections.Immutable;
using HotStuff.Crypto;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary><c>rows ROWS</c>: the CPU time of requests that read or write many rows, on one replica with its state on disk.</summary>
internal sealed class BulkRows(TestCluster cluster, int rows, Action<string, double> report)
{
    private const int Batch = 1000;
    private const int Rounds = 5;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(0.3);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(5);

    private readonly TypedClient _shop = new(cluster.Client) { Patience = TimeSpan.FromMinutes(10) };
    private readonly Random _random = new(1);

    public static async Task<int> RunAsync(int rows)
    {
        Console.WriteLine("| | CPU ms |\n|---|---|");
        await MeasureAsync(rows, withManyKeys: true, (name, ms) => Console.WriteLine(FormattableString.Invariant($"| {name} | {ms:0.0} |")));
        return 0;
    }

    /// <summary>Reports the name and the milliseconds of each measurement.</summary>
    public static async Task MeasureAsync(int rows, bool withManyKeys, Action<string, double> report)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(rows, Batch);
        await using var cluster = await TestCluster.CreateAsync<Shop>(new()
        {
            Replicas = 1,
            Chain = ChainOptions.Default with { StateMachineVersion = 1 },
            Configure = (_, host) => host.Configuration["HotStuff:State:Store"] = "disk",
        });
        var bulk = new BulkRows(cluster, rows / Batch * Batch, report);
        await bulk.MeasureLoopsAsync();
        if (withManyKeys)
            await bulk.MeasureManyKeysAsync();
    }

    private static async Task<double> MillisecondsOfAsync(Func<Task> work, TimeSpan atLeast)
    {
        var (start, calls) = (Environment.CpuUsage.TotalTime, 0);
        for (; calls == 0 || Environment.CpuUsage.TotalTime - start < atLeast; calls++)
            await work();
        return (Environment.CpuUsage.TotalTime - start).TotalMilliseconds / calls;
    }

    private async Task OnceAsync(FormattableString name, Func<Task> work) =>
        report(FormattableString.Invariant(name), await MillisecondsOfAsync(work, atLeast: default));

    /// <summary>Reports the median of the rounds that follow a warm-up, in which .NET optimizes the code.</summary>
    private async Task RepeatAsync(FormattableString name, Func<Task> work)
    {
        await MillisecondsOfAsync(work, WarmUp);
        var times = new List<double>();
        for (var round = 0; round < Rounds; round++)
            times.Add(await MillisecondsOfAsync(work, Round));
        report(FormattableString.Invariant(name), times.Order().ElementAt(Rounds / 2));
    }

    private async Task MeasureLoopsAsync()
    {
        await OnceAsync($"insert {rows:N0} rows", async () =>
        {
            for (var first = 0; first < rows; first += Batch)
                await _shop.SendAsync(new Insert(first));
        });
        // A clean stop writes the rows to the database.
        await cluster.StartAsync(0);
        await RepeatAsync($"sum {rows:N0} rows", () => _shop.ReadAsync(new Sum()));
        await RepeatAsync($"list {rows:N0} rows in pages", () => ListAsync(new List(Every: 1)));
        await RepeatAsync($"update {Batch:N0} rows", () => _shop.SendAsync(new Reprice(_random.Next(rows - Batch + 1))));
        await OnceAsync($"migrate {rows:N0} rows", () => cluster.BeginVersionAsync(2));
    }

    private async Task MeasureManyKeysAsync()
    {
        await RepeatAsync($"list every 1,000th row with a filter", () => ListAsync(new List(Every: 1000)));
        await OnceAsync($"index {rows:N0} rows by 3 keys each", () => cluster.BeginVersionAsync(3));
        await RepeatAsync($"list {rows:N0} rows in pages of that index", () => ListAsync(new List(Every: 1, IsByTag: true)));
        var next = 0;
        foreach (var keys in (int[])[10, 1000, 10_000])
        {
            await RepeatAsync($"insert a row with {keys:N0} keys", () => _shop.SendAsync(new Pack(--next, keys)));
            await RepeatAsync($"change one of its keys", () => _shop.SendAsync(new Repack(next)));
        }
    }

    private async Task ListAsync(List list)
    {
        var listed = 0;
        for (var cursor = ""; cursor is not null;)
        {
            var page = await _shop.ReadAsync(list with { Cursor = cursor });
            (listed, cursor) = (listed + page.Items.Length, page.Next);
        }

        if (listed != rows / list.Every)
            throw new InvalidOperationException("The pages do not have each row once.");
    }

    private sealed record Order(long Id, string Customer, string Item, long Cents, DateTimeOffset Placed, bool IsPaid);

    private sealed record Pallet(ImmutableArray<Guid> Serials);

    private sealed record Insert(int First) : ICommand;

    private sealed record Reprice(int First) : ICommand;

    private sealed record Pack(int Id, int Keys) : ICommand;

    private sealed record Repack(int Id) : ICommand;

    private sealed record Sum : IQuery<long>;

    private sealed record List(int Every, bool IsByTag = false, string? Cursor = null) : IQuery<TablePage<Order>>;

    private sealed class Shop : TypedStateMachine
    {
        private static readonly TableIndex<string, Order> Customer = new("customer", order => order.Customer);
        private static readonly TableIndex<long, Order> Tag =
            TableIndex.Many<long, Order>("tag", order => [order.Id % 7, order.Id % 1009, order.Id], since: 3);

        private static readonly TableIndex<Guid, Pallet> Serial = TableIndex.Many("serial", (Pallet pallet) => pallet.Serials, unique: true);

        private readonly Table<long, Order> _orders = new("orders", Customer, Tag);
        private readonly Table<int, Pallet> _pallets = new("pallets", Serial);

        public override int LatestVersion => 3;

        public override long MaxTableOperationsIn(int version) => int.MaxValue;

        public void Apply(Insert insert)
        {
            for (var id = insert.First; id < insert.First + Batch; id++)
                _orders[id] = new Order(id, $"c{id % 10_000}", "a blue vase", Cents: id, Now, IsPaid: false);
        }

        public void Apply(Reprice reprice)
        {
            foreach (var (id, order) in _orders.Between(reprice.First, reprice.First + Batch))
                _orders[id] = order with { Cents = order.Cents + 1 };
        }

        public void Apply(Pack pack) => _pallets[pack.Id] = new Pallet([.. Enumerable.Range(0, pack.Keys).Select(_ => NewId())]);

        public void Apply(Repack repack) => _pallets[repack.Id] = new Pallet(_pallets[repack.Id].Serials.SetItem(0, NewId()));

        public long Query(Sum _) => _orders.Sum(row => row.Value.Cents);

        public TablePage<Order> Query(List list)
        {
            var orders = list.IsByTag ? _orders.By(Tag) : _orders.ByKey();
            return (list.Every == 1 ? orders : orders.Filter((id, _) => id % list.Every == 0)).ToPage(Batch, list.Cursor);
        }

        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
            version == 2 ? [_orders.ForEachRow((id, order) => _orders[id] = order with { IsPaid = true })] : [];
    }
}
