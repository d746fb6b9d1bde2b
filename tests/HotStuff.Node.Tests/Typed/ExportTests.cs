using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Offline;
using HotStuff.StateMachine.Events;

namespace HotStuff.Typed.Tests;

/// <summary>The export of an audit, and the counters, tell an execution from a repeated response.</summary>
public sealed class ExportTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(3, 3)]
    [InlineData(1, Latest.Format)]
    [InlineData(Latest.Format, Latest.Format)]
    public void A_retry_has_the_request_id_of_its_execution_and_an_outcome_of_its_own(int format, int formatOfRetries)
    {
        var chain = new ClubChain(new Club(), format);

        var lines = Export(chain, () =>
        {
            chain.Send(new Enroll(0, 1), key: 1);
            chain.Send(new RaiseFee(9), key: 2);
            chain.Enter(version: 1, formatOfRetries);
            chain.Send(new Enroll(0, 2), key: 1);
            chain.Send(new Enroll(0, 1), key: 1);
            chain.Send(new RaiseFee(9), key: 2);
            chain.Run(Envelope.Tick);
        });

        Assert.Equal(
            ["01 ok 1", "02 failed ", "01 requestReused ", "01 repeated ", "02 repeated ", " ok "],
            lines.Select(line => $"{((string?)line["requestId"])?[..2]} {line["outcome"]} {line["change"]}"));
        Assert.StartsWith("KeyNotFoundException", (string?)lines[1]["detail"], StringComparison.Ordinal);
        Assert.Equal((4, 2), (chain.State.CommandsExecuted, chain.State.DuplicatesSuppressed));
    }

    [Fact]
    public void Timers_and_the_start_of_a_version_have_lines_in_the_order_of_the_change_feed()
    {
        var chain = new ClubChain(new Club());

        var lines = Export(chain, () =>
        {
            chain.Send(new Enroll(0, 1, "twin", Seconds: 2));
            chain.Send(new Enroll(1, 1, "twin", Seconds: 1), key: 1);
            chain.Enter(version: 2);
            chain.Send(new Enroll(1, 1, "twin", Seconds: 1), key: 1);
        });

        Assert.Equal(
            ["command ok 1", "command ok 2", "version ok 3", "timer ok 4", "timer refused ", "command repeated "],
            lines.Select(line => $"{line["kind"]} {line["outcome"]} {line["change"]}"));
        Assert.Equal(chain.Machine.ChangesOf().Select(change => change.Name), lines.Take(4).Select(line => (string?)line["name"]));
        Assert.Equal([0, 0, 0, 1, null, null], lines.Select(line => line["rows"]?.AsArray().Count));
        Assert.Equal("twin", (string?)lines[3]["rows"]![0]!["row"]!["mail"]);
        Assert.All(lines[2..5], line => Assert.Null(line["session"] ?? line["requestId"]));
    }

    [Fact]
    public void A_write_that_the_event_store_has_already_is_no_execution()
    {
        static WireWriter Request(EventOperation operation) => new WireWriter().Number((long)operation).Text("space").Text("id");
        var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[100]);
        List<WireWriter> writes =
        [
            Request(EventOperation.Append).Text("writer").Number(0).Text("").Number(0).Bytes(events.Span),
            Request(EventOperation.Upload).Number(0).Text("part"),
            Request(EventOperation.SaveSnapshot).Number(1).Number(1).Text("snapshot").Number(0).Text("state"),
        ];
        var chain = new ClubChain(new EventStore());

        var lines = Export(chain, () => writes.ForEach(write => chain.Run(write.Memory, write.Memory)));

        Assert.Equal(["ok", "repeated", "ok", "repeated", "ok", "repeated"], lines.Select(line => (string?)line["outcome"]));
        Assert.Equal(3, chain.State.CommandsExecuted);
    }

    [Fact]
    public void A_skipped_read_still_has_a_line()
    {
        var chain = new ClubChain(new Club()) { State = { Guard = { SkipsReadsOf = _ => true } } };

        var line = Assert.Single(Export(chain, () => chain.Run(Envelope.Tick, ClubChain.QueryOf(new Ask())))[1..]);

        Assert.Equal("Ask skipped", $"{line["name"]} {line["outcome"]}");
    }

    private static List<JsonNode> Export(ClubChain chain, Action blocks)
    {
        using var file = new MemoryStream();
        using var export = new CommandExport(file, chain.State, chain.Machine);
        chain.State.Observer = export;
        blocks();
        return [.. Encoding.UTF8.GetString(file.ToArray()).TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!)];
    }
}
