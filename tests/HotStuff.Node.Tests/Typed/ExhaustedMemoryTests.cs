using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HotStuff.Typed.Tests;

/// <summary>A service that sizes a list by a number from its caller.</summary>
public sealed class ExhaustedMemoryTests
{
    internal const int All = int.MaxValue;

    private readonly int[] _extra = new int[4];

    private TestClusterOptions Options => new()
    {
        Chain = ChainOptions.Default,
        Configure = (replica, host) => host.Services.AddSingleton(new Shortage(_extra[replica])).AddLogging(log => log.ClearProviders()),
    };

    [Fact]
    [Trait("Run", "long")]
    public async Task A_query_or_change_filter_fails_only_for_its_caller_on_every_read_path_and_at_replay()
    {
        await using var cluster = await TestCluster.CreateAsync<Lists>(Options with { Authorities = ["alpha"] });
        var writer = new TypedClient(cluster.As("alpha"));
        var reader = new TypedClient(cluster.As("alpha", "reader", ClientRights.Read));
        await writer.SendAsync(new Grow(1));

        Assert.Equal(RefusalKind.Failed, await reader.QueryAsync(new First(All)).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await reader.ReadAsync(new First(All)).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await reader.ReadAsync(new FirstNow(All)).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await reader.ReadWithNumberAsync(new First(All)).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await reader.ReadWithReceiptAsync(new First(All)).RefusalAsync());
        var filtered = await Assert.ThrowsAsync<HotStuffClientException>(() => reader.ChangesAsync().FirstAsync().Soon());
        Assert.Equal(ClientFailure.QueryFailed, filtered.Reason);

        await cluster.StartAsync(0);
        Assert.Equal(2, await writer.SendAsync(new Grow(2)));
        Assert.Equal(2, await reader.ReadAsync(new First(10)));
        await cluster.WhenSameStateAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public void An_ordered_query_leaves_the_same_rows_whether_or_not_it_fails(int format)
    {
        var (healthy, failing) = (new Lists(new Shortage(0)), new Lists(new Shortage(All)));

        Assert.Equal((byte)AnswerKind.Answer, healthy.Run(Ordered(nameof(First), 0), format: format)[0]);
        Assert.Equal([(byte)AnswerKind.Failed], failing.Run(Ordered(nameof(First), 0), format: format));

        Assert.Equal(healthy.SnapshotOf(), failing.SnapshotOf());
    }

    [Fact]
    public void An_ordered_query_whose_constructor_runs_out_of_memory_is_not_understood()
    {
        var lists = new Lists(new Shortage(0));

        Assert.Equal((byte)AnswerKind.Answer, lists.Run(Ordered(nameof(Sized), 1))[0]);
        Assert.Equal([(byte)AnswerKind.NotUnderstood], lists.Run(Ordered(nameof(Sized), All)));
    }

    [Fact]
    public void A_timer_that_runs_out_of_memory_stops_the_replica_even_if_a_query_triggers_it()
    {
        var lists = new Lists(new Shortage(0));
        lists.Run(Machines.Command(1, nameof(GrowLater), "{}"));

        Assert.Throws<OutOfMemoryException>(() => lists.Run(Ordered(nameof(First), 0), Machines.Start + 1000, height: 2));
    }

    // The steps of "The state machine throws" in docs/operate/faulty-rules.md.
    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_that_a_command_has_stopped_continues_with_a_program_that_refuses_the_command()
    {
        var nodes = new ReplicaService[4];
        await using var cluster = await TestCluster.CreateAsync<Stock>(Options with
        {
            Configure = (replica, host) => host.Logging.ClearProviders().Services.AddSingleton(services =>
            {
                nodes[replica] = services.GetRequiredService<ReplicaService>();
                return new Stock();
            }),
        });
        var exits = Array.ConvertAll(nodes, node => node.Replica!.Node.WhenStopped);
        var client = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        await client.SendAsync(new Grow(500));
        var fatal = client.SendAsync(new Grow(All));
        // A replica may lose its peers before it learns of the commit, so not all of them need stop.
        var stopped = Array.IndexOf(exits, await Task.WhenAny(exits).Soon());
        Assert.Contains("Apply threw OutOfMemoryException", (await exits[stopped]).Failure, StringComparison.Ordinal);
        for (var replica = 0; replica < 4; replica++)
            await cluster.KillAsync(replica);

        string Rehearse(Stock old, Stock next) => Rehearsal.Check(old, next, cluster.GenesisFile, cluster.DataDirectoryOf(stopped));
        string Verdict(Stock next) => Assert.Throws<TestKitException>(() => Rehearse(new Stock(), next)).Message;
        var cause = Verdict(new Stock());
        Assert.Contains("""Grow{"size":2147483647}: the old program fails: OutOfMemoryException""", cause, StringComparison.Ordinal);
        Assert.Contains("""Grow{"size":500}: the old result is 1""", Verdict(new TooStrictStock()), StringComparison.Ordinal);
        Assert.Equal(cause, Verdict(new FixedStock()));
        Assert.Contains("the same results and states", Rehearse(new FixedStock(), new FixedStock()), StringComparison.Ordinal);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(cluster.UpgradeAsync<FixedStock>));
        Assert.Equal(RefusalKind.Refused, await fatal.RefusalAsync());
        Assert.Equal(2, await client.SendAsync(new Grow(1)));
        await cluster.WhenSameStateAsync();
    }

    private static byte[] Ordered(string query, int limit) => [(byte)RequestKind.Query, .. Machines.Call(query, $$"""{"limit":{{limit}}}""")];

    internal static int Allocate(int size) => new List<long>(size).Capacity;

    public enum Mistake { TooLarge }

    /// <summary>Added to the size of each query's list, which stands in for a replica with less memory.</summary>
    public sealed record Shortage(int Extra);

    public sealed record Grow(int Size) : ICommand<int>;

    public sealed record GrowLater : ICommand;

    public sealed record First(int Limit) : IQuery<int>;

    public sealed record FirstNow(int Limit) : IQuery<long>;

    public sealed record Sized(int Limit) : IQuery<int>
    {
        public int Limit { get; init; } = Allocate(Limit);
    }

    public class Stock : TypedStateMachine
    {
        private readonly Table<int, int> _rows = new("rows");

        protected int Count => _rows.Count;

        protected virtual int MaxSize => All;

        public int Apply(Grow grow)
        {
            Refuse(grow.Size > MaxSize, Mistake.TooLarge);
            _rows[grow.Size] = Allocate(grow.Size);
            return Count;
        }
    }

    public sealed class FixedStock : Stock
    {
        protected override int MaxSize => 1000;
    }

    public sealed class TooStrictStock : Stock
    {
        protected override int MaxSize => 100;
    }

    public sealed class Lists(Shortage shortage) : Stock
    {
        public void Apply(GrowLater later) => Schedule(Now, new Grow(All));

        public int Query(First first) => Math.Min(Count, Allocate(first.Limit + shortage.Extra));

        public long Query(FirstNow first) => Now.Ticks + Allocate(first.Limit);

        public int Query(Sized sized) => Math.Min(Count, sized.Limit);

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => new(_ => Allocate(All) > 0, _ => true);
    }
}
