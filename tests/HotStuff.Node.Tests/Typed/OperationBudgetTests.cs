using System.Buffers;
using System.Runtime.CompilerServices;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OperationBudgetTests
{
    private const string Exceeded = "needs more than 20 table operations";

    private static readonly TableIndex<int, string> ByLength = new("length", row => row.Length);
    private static readonly TableIndex<int, int> Covered = TableIndex.Many("covered", (int length) => Enumerable.Range(0, length));

    // These counts decide the results of stored blocks, so none may ever change. Row 3 has 2 KiB.
    private static readonly Dictionary<string, (int Operations, Func<Tree, object> Call)> Prices = new()
    {
        ["count"] = (1, tree => tree.Rows.Count),
        ["contains"] = (1, tree => tree.Rows.ContainsKey(3)),
        ["get"] = (1, tree => tree.Rows[1]),
        ["get an absent row"] = (1, tree => tree.Rows.TryGetValue(9, out _)),
        ["get a large row"] = (3, tree => tree.Rows[3]),
        ["set"] = (2, tree => tree.Rows[1] = "a"),
        ["set a large row"] = (3, tree => tree.Rows[9] = new string('x', 1022)),
        ["remove"] = (2, tree => tree.Rows.Remove(3)),
        ["remove an absent row"] = (1, tree => tree.Rows.Remove(9)),
        ["keys"] = (6, tree => tree.Rows.Keys.Sum()),
        ["values"] = (6, tree => tree.Rows.Values.Count()),
        ["first row"] = (2, tree => tree.Rows.First()),
        ["empty range"] = (1, tree => tree.Rows.From(9).Any()),
        ["index"] = (9, tree => tree.Rows.By(ByLength).Descending().Count()),
        ["page"] = (3, tree => tree.Rows.ByKey().ToPage(1, cursor: null)),
        ["page of an index"] = (4, tree => tree.Rows.By(ByLength).ToPage(1, cursor: null)),
        ["page of a table's range"] = (3, tree => tree.Rows.From(1).ToPage(1, cursor: null)),
        ["filter"] = (6, tree => tree.Rows.ByKey().Filter((key, _) => key == 1).Count()),
        ["set a row with 32 keys"] = (36, tree => tree.Spans[2] = 32),
        ["add a key to 32 others"] = (7, tree => tree.Spans[1] = 33),
        ["remove a row with 32 keys"] = (36, tree => tree.Spans.Remove(1)),
        ["a row under 32 keys"] = (34, tree => tree.Spans.By(Covered).Count()),
        ["set and cancel a timer"] = (2, tree => tree.SetAndCancelTimer()),
    };

    public static TheoryData<string> Calls => [.. Prices.Keys];

    [Theory]
    [MemberData(nameof(Calls))]
    public void A_request_may_use_its_whole_budget_but_no_more(string call)
    {
        var (operations, work) = Prices[call];

        Assert.StartsWith("\"", new ClubChain(new Tree(work, operations)).Send(new Do()), StringComparison.Ordinal);
        Assert.StartsWith("Failed", new ClubChain(new Tree(work, operations - 1)).Send(new Do()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public async Task A_request_beyond_its_budget_changes_nothing_until_a_new_version_raises_the_budget(int format)
    {
        var tree = new Tree(tree => tree.Read(30));
        await using var chain = new InMemoryClient(tree) { Version = 1, TypedFormat = format };
        var client = new TypedClient(chain);

        foreach (var call in (Task[])[client.SendAsync(new Grow()), client.ReadAsync(new Ask()), client.QueryAsync(new Ask())])
        {
            var refusal = await Assert.ThrowsAsync<RefusedException>(() => call);
            Assert.Equal(RefusalKind.Failed, refusal.Kind);
            Assert.Contains(Exceeded, refusal.Message, StringComparison.Ordinal);
        }

        chain.Version = 2;
        Assert.Equal(4, await client.SendAsync(new Grow()));
        Assert.Contains("2 limit of table operations: 40", Contract.Of(tree));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rules_that_catch_the_exception_still_fail_and_the_log_shows_their_loop(bool refuses)
    {
        var tree = new Tree(tree => Record.Exception(() => tree.Read(30)) is not null && refuses ? throw new RuleRefusal("Other") : "");

        Assert.Contains(Exceeded, new ClubChain(tree).Send(new Do()), StringComparison.Ordinal);
        Assert.Contains("Tree.Read", tree.Failures.OfLastRequest!.StackTrace, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(15, 5)]
    [InlineData(30, 3)]
    public void Each_timer_has_a_budget_of_its_own(int reads, long rows)
    {
        var chain = new ClubChain(new Tree(tree => tree.Read(reads)));
        chain.Send(new GrowTwiceLater());

        Assert.Equal("null", chain.Send(new GrowTwiceLater()));
        Assert.Equal(rows, MachineViews.Of(chain.Machine).Tables()[0].Rows);
    }

    [Fact]
    public void A_filter_has_the_budget_for_each_change_and_a_check_of_rights_for_each_query()
    {
        var (reads, page, grant) = (15, new ArrayBufferWriter<byte>(), Machines.Grant("ann", ClientRights.Read));
        var chain = new ClubChain(new Tree(tree => tree.Read(reads)));
        chain.Send(new Grow());
        ReadFeed();
        Assert.Equal(2, Journal.TryReadPage(page.WrittenSpan[1..])!.Value.Changes.Count);

        reads = 30;
        Assert.Throws<BudgetExceededException>(ReadFeed);
        Assert.Throws<BudgetExceededException>(() => chain.Machine.WhyDenied(grant, ClubChain.QueryOf(new Ask()), isQuery: true));

        void ReadFeed() => chain.Machine.Query(new QueryContext { Grant = grant }, new PageRequest(0, 0, long.MaxValue).Write(), page);
    }

    [Fact]
    public void A_query_that_recurses_along_a_cycle_of_rows_fails_before_the_stack_overflows()
    {
        var tree = new Tree(tree => DepthOf(tree), budget: int.MaxValue);

        Assert.Equal("Failed", new ClubChain(tree).Query(new Ask()));
        Assert.IsType<InsufficientExecutionStackException>(tree.Failures.OfLastRequest);

        static int DepthOf(Tree tree) => tree.Rows.ContainsKey(9) ? 0 : 1 + DepthOf(tree);
    }

    [Fact]
    public void The_peak_of_a_request_is_shown_until_the_next_hour_ends()
    {
        var reads = 15;
        var tree = new Tree(tree => tree.Read(reads--));
        var labels = ((IExplainedMachine)tree).Labels!;
        var ask = ClubChain.QueryOf(new Ask());

        Assert.Equal([15, 15, 15, 13, 11], ((int[])[0, 0, 1, 2, 4]).Select(PeakIn).ToList());
        Assert.Equal(20, labels.Operations.Budget);

        long PeakIn(int hour)
        {
            tree.Run(ask, Machines.Start + (hour * TimeSpan.MillisecondsPerHour));
            return labels.Operations.Of(labels.IndexOf(ask));
        }
    }

    private sealed record Grow : ICommand<int>;

    private sealed record GrowTwiceLater : ICommand;

    private sealed class Tree(Func<Tree, object> work, long budget = 20) : TypedStateMachine
    {
        public Table<int, string> Rows { get; } = new("rows", ByLength);

        public Table<int, int> Spans { get; } = new("spans", Covered);

        public override int LatestVersion => 2;

        public override long MaxTableOperationsIn(int version) => version * budget;

        public string Apply(Do command) => $"{work(this)}";

        public string Query(Ask query) => $"{work(this)}";

        public int Apply(Grow command)
        {
            Rows[Rows.Count + 1] = "new";
            work(this);
            return Rows.Count;
        }

        public void Apply(GrowTwiceLater command)
        {
            Schedule(Now, new Grow());
            Schedule(Now, new Grow());
        }

        [MethodImpl(MethodImplOptions.NoInlining)]
        public object Read(int times) => Enumerable.Repeat(1, times).Count(Rows.ContainsKey);

        public bool SetAndCancelTimer() => CancelTimer(ScheduleCancelable(Now, new Grow()));

        protected override void Begin(int version)
        {
            Read(100);
            (Rows[1], Rows[2], Rows[3]) = ("a", "bb", new string('c', 2048));
            Spans[1] = 32;
        }

        protected override string? WhyDenied(ClientGrant grant, object request) => work(this) as string;

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => new(_ => work(this) is int, _ => true);
    }
}
