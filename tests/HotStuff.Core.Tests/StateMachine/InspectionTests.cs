using System.Buffers;
using System.Text;
using HotStuff.Consensus;
using static HotStuff.StateMachine.Tests.Make;

namespace HotStuff.StateMachine.Tests;

public sealed class InspectionTests
{
    private static readonly Paging All = new(Paging.MaxLimit);

    private readonly ReplicatedState _state = new(new KeyValueStore(), Formats.Default.Limits);

    [Fact]
    public void Keys_of_any_bytes_are_listed_in_pages_and_found_by_their_text()
    {
        byte[][] keys = [[0], [.. "a"u8], [.. "a\\x41"u8], [.. "ab"u8], [.. "é\u001b"u8], [.. Enumerable.Repeat((byte)255, 1024)]];
        _state.Execute(Batch(1, 1, [.. keys.Select(key => KeyValueCommand.Put(key, "v"u8))]));
        var views = _state.Inspector.Machine;

        var first = views.Rows(new RowSelection("entries"), new Paging(4));
        var second = views.Rows(new RowSelection("entries"), new Paging(4, first.Next));
        var shown = first.Items.Concat(second.Items).Select(row => (string)row["key"]!).ToList();

        Assert.Equal(6, views.Tables().Single().Rows);
        Assert.Null(second.Next);
        Assert.Equal([@"\x00", "a", @"a\\x41", "ab", @"é\x1b"], shown[..5]);
        Assert.Equal(keys, shown.Select(Shown.BytesOf));
        Assert.All(shown, key => Assert.Equal(key, (string?)views.Rows(new RowSelection("entries") { Key = key }, All).Items.Single()["key"]));
    }

    [Fact]
    public void The_commands_of_a_block_are_decoded_and_paged()
    {
        var block = Block(
            1,
            Batch(1, 5, KeyValueCommand.Put("k"u8, "v"u8), KeyValueCommand.CompareAndSwap("k"u8, "v"u8, "w"u8)),
            Batch(2, 1, KeyValueCommand.Increment("n"u8, -2), [2, 200]));

        var first = _state.Inspector.Commands(block, new Paging(3));
        var second = _state.Inspector.Commands(block, new Paging(3, first.Next));

        Assert.Equal(
            [
                """0 5 put {"key":"k","value":"v"}""",
                """1 6 cas {"key":"k","expected":"v","value":"w"}""",
                """2 1 incr {"key":"n","delta":-2}""",
                """3 2  "\\x02\\xc8" """.TrimEnd(),
            ],
            first.Items.Concat(second.Items).Select(one => $"{one["position"]} {one["sequence"]} {one["name"]} {one["command"]!.ToJsonString()}"));
    }

    [Fact]
    public void A_refusal_is_recorded_once_and_also_after_a_restore()
    {
        var refused = Batch(1, 2, KeyValueCommand.Increment("k"u8, 1));
        _state.Execute(Batch(1, 1, KeyValueCommand.Put("k"u8, "text"u8)), refused, refused);
        var restored = new ReplicatedState(new KeyValueStore(), Formats.Default.Limits);
        restored.Restore(Snapshot(_state.Snapshot), Chain);
        restored.Execute(refused, Batch(1, 3, [[99]]));

        Assert.Equal("NotANumber", (string?)_state.Inspector.Refusals(caller: null, All).Items.Single()["code"]);
        Assert.Equal("BadCommand", (string?)restored.Inspector.Refusals(caller: null, All).Items.Single()["code"]);
    }

    [Theory]
    [InlineData("names")]
    [InlineData("sessions of one name")]
    [InlineData("one session without a grant")]
    [InlineData("sessions without a grant")]
    public void A_flood_of_refusals_does_not_displace_those_of_other_callers(string flood)
    {
        var log = new RefusalLog();
        var hasGrants = !flood.EndsWith("without a grant", StringComparison.Ordinal);
        var honest = Enumerable.Range(0, 100).Select(_ => Refusal(hasGrants ? "alpha" : null, hasGrants ? "api" : null, 0, "TooLow")).ToList();
        honest.ForEach(log.Add);

        for (var i = 1; i <= 5 * RefusalLog.Capacity; i++)
        {
            log.Add(flood switch
            {
                "names" => Refusal("mallory", $"name-{i}", i, "TooLow"),
                "sessions of one name" => Refusal("alpha", "stolen", i, "TooLow"),
                "one session without a grant" => Refusal(null, null, 1, "TooLow"),
                _ => Refusal(null, null, i, "Invalid"),
            });
        }

        Assert.InRange(log.NewestFirst().Count(), RefusalLog.Kept, RefusalLog.Capacity);
        Assert.Equal(honest, log.NewestFirst().Reverse().Take(honest.Count));

        static RefusedRequest Refusal(string? authority, string? name, int session, string code) =>
            new("command", Height.Genesis, Time: null, new Excerpt([], 0), new RefusalReason("refused", code, Detail: null))
            {
                Authority = authority,
                Caller = name,
                Session = Make.Client(session),
            };
    }

    [Fact]
    public void A_refusal_keeps_only_the_start_of_a_long_command()
    {
        _state.Execute(Batch(1, 1, [[99, .. Encoding.ASCII.GetBytes(new string('x', 50_000))]]));

        var refusal = _state.Inspector.Refusals(caller: null, All).Items.Single();

        Assert.Equal("c" + new string('x', Excerpt.StartBytes - 1), (string?)refusal["command"]);
        Assert.Equal(50_001, (int?)refusal["fullBytes"]);
    }

    [Fact]
    public void A_state_machine_without_tables_says_so_and_shows_its_commands_as_text()
    {
        var inspector = new ReplicatedState(new Opaque(), Formats.Default.Limits).Inspector;

        Assert.StartsWith("Opaque has no tables", Assert.Throws<InspectionException>(inspector.Machine.Tables).Message, StringComparison.Ordinal);
        Assert.Equal(@"add\x01", (string?)inspector.Commands(Block(1, Batch(1, 1, [[.. "add"u8, 1]])), All).Items.Single()["command"]);
    }

    private sealed class Opaque : IStateMachine
    {
        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => throw new NotSupportedException();

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();
    }
}
