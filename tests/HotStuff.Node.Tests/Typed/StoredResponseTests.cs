using System.Text;
using System.Text.Json.Serialization;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class StoredResponseTests
{
    private const int MaxBytes = 256 * 1024;
    private const string Order = """{"prices":{},"tags":[]}""";

    private readonly IStateMachine _office = new Office(MaxBytes);
    private int _requests;

    [Theory]
    [InlineData("Steal", "{}")]
    [InlineData("Order", "garbage")]
    [InlineData("Ring", """{"name":"","bytes":0}""")]
    public void Garbage_and_denials_are_not_stored(string name, string json)
    {
        _office.Run(Envelope.Tick);
        var before = _office.SnapshotOf();

        Assert.Equal(AnswerKind.NotStored, Send(name, json));

        Assert.Equal(before, _office.SnapshotOf());
    }

    [Fact]
    public void Refusals_from_any_number_of_sessions_stay_within_their_limit_and_block_no_command()
    {
        for (var session = 0; session < 5_000; session++)
            Send("Reject", """{"why":"no"}""", session: session);

        Assert.InRange(_office.SnapshotOf().Length, 1_000, MaxBytes / 16);
        Assert.Equal(AnswerKind.NotStored, Send("Reject", """{"why":"no"}"""));
        Assert.Equal(AnswerKind.Answer, Send("Order", Order));
    }

    [Fact]
    public void A_caller_that_has_used_up_its_share_leaves_room_for_others_and_gets_it_back()
    {
        var accepted = Enumerable.Range(0, 2_000).Count(_ => Send("Order", Order) == AnswerKind.Answer);

        Assert.InRange(accepted, 500, 1_000);
        Assert.Equal(AnswerKind.NoRoom, Send("Order", Order));
        Assert.Equal(AnswerKind.Answer, Send("Order", Order, session: 2));

        var later = Start + (25 * 3_600_000);
        for (var tick = 0; tick < 100; tick++)
            _office.Run(Envelope.Tick, later);
        Assert.DoesNotContain(_office.EntriesOf(), entry => entry.Key is [0, (byte)'s' or (byte)'u' or (byte)'e', ..]);
        Assert.Equal((byte)AnswerKind.Answer, _office.Run(Command(0, "Order", Order, later), later)[0]);
    }

    [Fact]
    public void The_response_of_an_unnamed_command_is_one_entry_until_a_minute_after_its_deadline()
    {
        byte[] late = Command(1, "Order", Order, Start + 9), early = Command(2, "Order", Order, Start);
        _office.Run(late);
        _office.Run(early);
        Assert.Equal("cdggjjux", _office.OwnEntriesOf());

        Assert.Equal("\02"u8, _office.Run(early, Start + 60_000, session: 2));
        Assert.Equal((byte)AnswerKind.OutOfTime, _office.Run(early, Start + 60_001)[0]);
        Assert.Equal("\01"u8, _office.Run(late, Start + 60_009));
        _office.Run(Envelope.Tick, Start + 60_010);
        Assert.Equal("cdjjx", _office.OwnEntriesOf());
    }

    [Fact]
    public void A_copy_of_an_unnamed_command_from_another_caller_does_not_get_its_response()
    {
        var command = Command(1, "Order", Order);

        Assert.Equal("\01"u8, _office.Run(command, grant: Grant("ann")));
        Assert.Equal("\02"u8, _office.Run(command, grant: Grant("bob")));
        Assert.Equal("\01"u8, _office.Run(command, grant: Grant("ann")));
    }

    [Fact]
    public void An_authority_gains_no_capacity_by_issuing_names()
    {
        for (var name = 0; name < 2_000; name++)
            Send("Order", Order, Grant($"{name}", authority: 1));

        Assert.Equal(AnswerKind.NoRoom, Send("Order", Order, Grant("new", authority: 1)));
        Assert.Equal(AnswerKind.Answer, Send("Order", Order, Grant("new", authority: 2)));
    }

    [Fact]
    public void An_identifier_belongs_to_authority_and_name_and_a_generated_one_to_its_command()
    {
        var named = Command(1, "Order", Order, isNamed: true);

        Assert.Equal("\01"u8, _office.Run(named, grant: Grant("api", authority: 1)));
        Assert.Equal("\02"u8, _office.Run(named, grant: Grant("api", authority: 2)));
        Assert.Equal("\01"u8, _office.Run(named, grant: Grant("api", authority: 1)));

        _office.Run(Command(2, "Reject", """{"why":"stolen"}"""));
        Assert.Equal("\03"u8, _office.Run(Command(2, "Order", Order)));
        Assert.Equal("\03"u8, _office.Run(Command(2, "Order", Order)));
    }

    [Fact]
    public async Task A_retry_is_the_same_request_whatever_the_order_of_its_maps_and_sets_and_the_scale_of_its_numbers()
    {
        var office = new TypedClient(new InMemoryClient(_office));

        Assert.Equal(1, await office.SendAsync(new Order(new() { ["a"] = 19.90m, ["b"] = 100 }, ["x", "y"]), "k"));
        Assert.Equal(1, await office.SendAsync(new Order(new() { ["b"] = 100.0m, ["a"] = 19.9m }, ["y", "x"]), "k"));
        var different = new Order(new() { ["a"] = 19.9m, ["b"] = 10 }, ["x", "y"]);
        Assert.Equal(RefusalKind.RequestReused, await office.SendAsync(different, "k").RefusalAsync());
    }

    // Stored blocks have this result.
    [Fact]
    public void A_retry_that_names_a_member_of_a_type_without_JSON_must_have_the_same_bytes()
    {
        IStateMachine machine = new Printer();

        Assert.Equal(AnswerKind.Answer, Print("""{"pages":3,"encoding":1}"""));
        Assert.Equal(AnswerKind.RequestReused, Print("""{"encoding":1,"pages":3}"""));

        AnswerKind Print(string json) => (AnswerKind)machine.Run(Command(1, nameof(Print), json, isNamed: true))[0];
    }

    [Fact]
    public async Task A_command_with_an_ignored_member_of_a_type_without_JSON_runs() =>
        Assert.Equal(3, await new TypedClient(new InMemoryClient(new Printer())).SendAsync(new Print(3), "k"));

    [Fact]
    public async Task An_empty_identifier_is_treated_as_absent()
    {
        var office = new TypedClient(new InMemoryClient(_office));

        await office.SendAsync(new Order([], []), "");

        Assert.Equal(2, await office.SendAsync(new Order([], []), ""));
    }

    [Fact]
    public async Task A_caller_without_room_is_told_at_once_that_its_command_did_not_run()
    {
        var chain = new InMemoryClient(new Office(maxResponseBytes: 1));
        await new TypedClient(chain).SendAsync(new Order([], []));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => new TypedClient(chain).SendAsync(new Order([], [])));

        Assert.Equal((ClientFailure.Overloaded, false, 2), (failure.Reason, failure.MayHaveRun, chain.Statistics.BatchesSent));
        Assert.Contains("MaxStoredResponseBytes", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_that_was_not_stored_does_not_decide_the_outcome_of_an_attempt_that_is_still_in_flight()
    {
        var office = new TypedClient(new ClientTests.Unreliable(new InMemoryClient(_office), ClientFailure.TimedOut));

        Assert.True((await Assert.ThrowsAsync<HotStuffClientException>(() => office.SendAsync(new Do()))).MayHaveRun);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("k", true)]
    public async Task A_refusal_that_was_not_stored_does_not_decide_the_outcome_of_another_call_with_its_identifier(string? request, bool mayRun)
    {
        var office = new TypedClient(new InMemoryClient(new Office(maxResponseBytes: 1)));

        Assert.Equal(mayRun, (await Assert.ThrowsAsync<RefusedException>(() => office.SendAsync(new Reject("no"), request))).OtherCallMayRun);
    }

    [Fact]
    public void A_contract_records_the_limit_and_the_commands_of_timers()
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllText(folder.File("contract.txt"), "1 limit of stored responses: 5");

        var difference = Assert.Throws<TestKitException>(() => Contract.Check(new Office(MaxBytes), folder.File("contract.txt")));

        Assert.Contains($"is:  1 limit of stored responses: {MaxBytes}", difference.Message, StringComparison.Ordinal);
        Assert.Contains("is:  1 timer Ring -> String", difference.Message, StringComparison.Ordinal);
    }

    private AnswerKind Send(string name, string json, ClientGrant? grant = null, int session = 1) =>
        (AnswerKind)_office.Run(Command(++_requests, name, json, isNamed: true), grant: grant, session: session)[0];

    private sealed record Print : ICommand<int>
    {
        [JsonConstructor]
        public Print(int pages, Encoding? encoding = null) => Pages = encoding is null ? pages : 0;

        public int Pages { get; init; }

        [JsonIgnore]
        public Encoding? Encoding => Pages < 0 ? Encoding.UTF8 : null;
    }

    private sealed class Printer : TypedStateMachine
    {
        private readonly Table<int, int> _jobs = new("jobs");

        public int Apply(Print print) => _jobs[_jobs.Count] = print.Pages;
    }
}
