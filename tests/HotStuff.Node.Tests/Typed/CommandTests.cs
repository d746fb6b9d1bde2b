using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

public class CommandTests
{
    private const string Tea = """{"item":"tea","count":1}""";

    private readonly TestClock _clock = new();
    private readonly Func<IHotStuffClient, IHotStuffClient> _wrap;
    private readonly TypedClient _shop;

    public CommandTests()
        : this(client => client)
    {
    }

    protected CommandTests(Func<IHotStuffClient, IHotStuffClient> wrap)
    {
        _wrap = wrap;
        _shop = new TypedClient(wrap(new InMemoryClient(new RunTwice(() => new Old.Shop()), clock: _clock)));
    }

    [Fact]
    public async Task A_refused_command_leaves_no_row_no_timer_and_no_change()
    {
        await _shop.SendAsync(new Old.Stock("tea", 0));

        var refusal = await Assert.ThrowsAsync<RefusedException>(() => _shop.SendAsync(new Old.Hold("tea", 1)));
        _clock.Advance(TimeSpan.FromSeconds(2));

        Assert.True(refusal.Is(Problem.SoldOut));
        var (row, lastChange) = await _shop.ReadWithNumberAsync(new Old.Look("tea"));
        Assert.Equal((0, 1), (row!.Count, lastChange.Number));
    }

    [Fact]
    public async Task A_command_that_throws_changes_nothing_and_a_test_sees_its_exception()
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => _shop.SendAsync(new Old.Stock("tea", 13)));

        Assert.Equal((RefusalKind.Failed, "unlucky"), (refusal.Kind, refusal.InnerException?.Message));
        Assert.Null(await _shop.QueryAsync(new Old.Look("tea")));
    }

    [Fact]
    public async Task An_exception_of_the_machine_stops_the_replica() =>
        await Assert.ThrowsAsync<IOException>(() => new OneTable<int, int>(_ => throw new IOException()).Connect().SendAsync(new Do()));

    [Theory]
    [InlineData(typeof(UnauthorizedAccessException))]
    [InlineData(typeof(EndOfStreamException))]
    public async Task Exceptions_that_rules_commonly_throw_do_not_crash_the_replica(Type exception) => Assert.Equal(
        RefusalKind.Failed,
        await new OneTable<int, int>(_ => throw (Exception)Activator.CreateInstance(exception)!).Connect().SendAsync(new Do()).RefusalAsync());

    [Fact]
    public async Task A_query_cannot_write()
    {
        var client = new OneTable<int, int>(rows => rows[1] = 1).Connect();

        Assert.Equal(RefusalKind.Failed, await client.QueryAsync(new Ask()).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await client.ReadAsync(new Ask()).RefusalAsync());
    }

    [Fact]
    public async Task An_answer_above_a_mebibyte_fails_its_command()
    {
        var client = new OneTable<int, int>(rows => new string('a', 1024 * 1024)).Connect();

        Assert.Equal(RefusalKind.Failed, await client.SendAsync(new Do()).RefusalAsync());
    }

    [Theory]
    [InlineData("Stock", """{"item":"tea"}""")]
    [InlineData("Stock", """{"item":null,"count":1}""")]
    [InlineData("Stock", """{"item":"tea","count":1,"more":null}""")]
    [InlineData("Stock", """{"item":"tea","count":1,"count":2}""")]
    [InlineData("Stock", """{"item":"tea","count":1,"size":1}""")]
    [InlineData("Stock", """{"item":"tea","count":1,"size":"Huge"}""")]
    [InlineData("Stock", "null")]
    [InlineData("Look", """{"item":"tea"}""")]
    [InlineData("Steal", "{}")]
    public void A_malformed_command_is_not_understood(string name, string json) =>
        Assert.Equal([(byte)AnswerKind.NotStored, (byte)AnswerKind.NotUnderstood], new Old.Shop().Run(Command(1, name, json)));

    [Fact]
    public async Task A_record_with_a_missing_value_is_refused_before_it_is_sent() =>
        Assert.Equal(RefusalKind.NotUnderstood, await _shop.SendAsync(new Old.Stock(null!, 1)).RefusalAsync());

    [Fact]
    public async Task A_repeated_request_id_gets_its_first_response_for_a_day()
    {
        var first = await _shop.SendAsync(new Old.Stock("tea", 1), "one");
        _clock.Advance(TimeSpan.FromHours(24));

        Assert.Equal(first.At, (await _shop.SendAsync(new Old.Stock("tea", 1), "one")).At);
        Assert.Equal(RefusalKind.RequestReused, await _shop.SendAsync(new Old.Stock("tea", 2), "one").RefusalAsync());
        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(2, (await _shop.SendAsync(new Old.Stock("tea", 1), "one")).Count);
    }

    [Fact]
    public void A_command_is_too_late_only_while_its_answer_would_be_remembered()
    {
        var shop = new Old.Shop();
        var answer = shop.Run(Command(1, "Stock", Tea));

        Assert.Equal(AnswerKind.TooLate, shop.KindOf(Command(2, "Stock", Tea), Start + 30_001));
        Assert.Equal(answer, shop.Run(Command(1, "Stock", Tea), Start + 90_000));
        Assert.Equal(AnswerKind.OutOfTime, shop.KindOf(Command(1, "Stock", Tea), Start + 90_001));
        Assert.Equal(AnswerKind.OutOfTime, shop.KindOf(Command(3, "Stock", Tea, deadline: long.MaxValue)));
    }

    [Fact]
    public void Expired_responses_are_removed_from_the_state()
    {
        var (shop, quiet) = (new Old.Shop(), new Old.Shop());
        for (var request = 0; request < 40; request++)
            shop.Run(Command(request, "Steal", "{}"));

        for (var tick = 0; tick < 3; tick++)
            shop.Run(Envelope.Tick, Start + 100_000);
        quiet.Run(Envelope.Tick, Start + 100_000);

        Assert.Equal(quiet.SnapshotOf(), shop.SnapshotOf());
    }

    [Fact]
    public async Task A_timer_runs_before_the_first_command_of_its_time_and_a_query_knows_the_last_commands_time()
    {
        await _shop.SendAsync(new Old.Stock("tea", 1));
        await _shop.SendAsync(new Old.Hold("tea", 10));

        _clock.Advance(TimeSpan.FromSeconds(9.999));
        Assert.Equal(RefusalKind.Refused, await _shop.SendAsync(new Old.Hold("tea", 10)).RefusalAsync());
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        await _shop.SendAsync(new Old.Hold("tea", 10));

        var ticking = new TypedClient(_wrap(new InMemoryClient(new Ticking(), clock: _clock)));
        await ticking.TickAsync();
        var then = _clock.GetUtcNow();
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal($"0 {then:O}", await ticking.QueryAsync(new Ask()));
    }

    [Fact]
    public async Task A_timer_that_sets_itself_for_now_runs_once_in_a_block()
    {
        var client = new TypedClient(_wrap(new InMemoryClient(new Ticking(), clock: _clock)));
        await client.SendAsync(new Do());

        _clock.Advance(TimeSpan.FromHours(1));

        Assert.StartsWith("2 ", await client.ReadAsync(new Ask()), StringComparison.Ordinal);
    }

    [Fact]
    public void Rights_hold_for_commands_queries_and_changes()
    {
        IStateMachine machine = new Ticking();
        byte[] query = [(byte)RequestKind.Query, .. Call("Ask", "{}")];
        var (command, changes) = (Command(1, "Do", "{}"), new PageRequest(0, 0, 0).Write());
        var (reader, mallory) = (Grant("ann", ClientRights.Read), Grant("mallory", ClientRights.Read | ClientRights.Write));

        Assert.NotNull(machine.WhyDenied(reader, command, isQuery: false));
        Assert.Null(machine.WhyDenied(reader, query, isQuery: false));
        Assert.Null(machine.WhyDenied(reader, changes, isQuery: true));
        Assert.NotNull(machine.WhyDenied(Grant("ann", ClientRights.Write), query, isQuery: false));
        Assert.NotNull(machine.WhyDenied(Grant("ann", ClientRights.Read, "part"), changes, isQuery: true));
        Assert.Equal("no Ask", machine.WhyDenied(mallory, query, isQuery: true));
        Assert.Equal("no ReadChanges", machine.WhyDenied(mallory, changes, isQuery: true));
        Assert.Equal([(byte)AnswerKind.Denied, .. "no Ask"u8], machine.Run(query, grant: mallory));
        Assert.Equal([(byte)AnswerKind.NotStored, (byte)AnswerKind.Denied, .. "no Do"u8], machine.Run(command, grant: mallory));
        // The same identifier is another request for another client.
        Assert.Equal([(byte)AnswerKind.Answer, .. "\"ann\""u8], machine.Run(command, grant: reader));
        // The caller of the last command must not lend its rights.
        Assert.Equal("no Ask", machine.WhyDenied(mallory, query, isQuery: true));
    }

    [Theory]
    [InlineData(4, 8)]
    [InlineData(5, 7)]
    [InlineData(Latest.Format, 7)]
    public void From_typed_format_5_ids_begin_with_their_time(int format, int version)
    {
        var chain = new ClubChain(new Numbering(), format);

        var ids = Enumerable.Range(0, 20).SelectMany(_ => chain.Send(new Do()).Trim('"').Split(' ')).ToList();

        Assert.Equal(40, ids.Distinct().Count());
        Assert.All(ids, id => Assert.Equal(version, Guid.Parse(id).Version));
        Assert.Equal(format >= 5, ids.Index().All(one => one.Item.Replace("-", "", StringComparison.Ordinal)
            .StartsWith($"{Start + (1_000 * (1 + (one.Index / 2))):x12}", StringComparison.Ordinal)));
    }

    private sealed class Numbering : TypedStateMachine
    {
        public string Apply(Do command) => $"{NewId()} {NewId()}";
    }

    private sealed class Ticking : TypedStateMachine
    {
        private readonly Table<Guid, bool> _runs = new("runs");

        public string Apply(Do command)
        {
            _runs[NewId()] = true;
            Schedule(Now, command);
            return Caller?.Name ?? "";
        }

        public string Query(Ask query) => $"{_runs.Count} {Now:O}";

        protected override string? WhyDenied(ClientGrant grant, object request) => Caller!.Name == "mallory" ? $"no {request.GetType().Name}" : null;

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;
    }
}
