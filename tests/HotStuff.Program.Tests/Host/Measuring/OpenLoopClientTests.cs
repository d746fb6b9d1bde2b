using HotStuff.Client;

namespace HotStuff.Host.Tests.Measuring;

/// <summary>An open loop of 10 commands/s, against a server that responds when the test says so.</summary>
public sealed class OpenLoopClientTests
{
    private readonly TestTime _time = new();
    private readonly List<(int Count, IResultSink Sink)> _submitted = [];
    private readonly LoadTally _tally = new(new LoadWindow(0, TestTime.Ticks(1), TestTime.Ticks(3)));

    [Fact]
    public void A_server_that_stalls_is_measured_from_when_each_command_was_due()
    {
        var client = Client();
        for (var tenth = 10; tenth <= 20; tenth++)
            SubmitAt(client, tenth / 10.0);

        // Nothing was answered for a second.
        AnswerAt(2.05);

        var latencies = Result().Latencies;
        Assert.Equal(11, latencies.Count);
        Near(1050, latencies.Percentile(100));
        Near(550, latencies.Percentile(50));
        Near(50, latencies.Percentile(1));
    }

    [Fact]
    public void A_client_that_stalls_itself_is_measured_from_when_each_command_was_due_too()
    {
        var client = Client();
        SubmitAt(client, 1.0);
        // The client was stalled for a second: all commands that became due meanwhile are submitted at once.
        SubmitAt(client, 2.0);
        AnswerAt(2.0);

        var result = Result();
        Near(1000, result.Latencies.Percentile(100));
        Near(500, result.Latencies.Percentile(50));
        Near(900, result.SendDelays.Percentile(100));
    }

    [Fact]
    public void Commands_above_the_in_flight_limit_are_counted_and_not_sent()
    {
        var client = Client(maxOutstanding: 3);
        SubmitAt(client, 0.5);
        Assert.Equal((3, 3), (_tally.Submitted, Result().Limited));

        AnswerAt(0.5);
        SubmitAt(client, 0.7);

        Assert.Equal((5, 3), (_tally.Submitted, Result().Limited));
        Assert.Equal([3, 2], _submitted.Select(batch => batch.Count));
    }

    [Fact]
    public async Task A_session_that_ends_is_reported_at_once()
    {
        var client = Client(submit: (_, _) => ValueTask.FromException(new HotStuffClientException(ClientFailure.Closed, "gone")));
        _time.MoveTo(0.5);

        Assert.Equal("gone", (await Assert.ThrowsAsync<HotStuffClientException>(() => client.RunAsync(CancellationToken.None))).Message);
    }

    private OpenLoopClient Client(int maxOutstanding = 100, SubmitMany? submit = null) => new(
        submit ?? Submit,
        ArrivalSchedule.Of(new LoadSpec { Clients = 1, Rate = 10 }, 0, start: 0, _time.TimestampFrequency),
        command: default,
        maxOutstanding,
        _tally,
        _time);

    private ValueTask Submit(ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink)
    {
        _submitted.Add((commands.Length, sink));
        return ValueTask.CompletedTask;
    }

    private bool SubmitAt(OpenLoopClient client, double second)
    {
        _time.MoveTo(second);
        return client.SubmitDue();
    }

    private void AnswerAt(double second)
    {
        _time.MoveTo(second);
        foreach (var (count, sink) in _submitted)
            sink.OnResults([.. Enumerable.Range(0, count).Select(i => new CommandOutcome(0, 0, i, default, default, ClientFailure.None))]);
    }

    private LoadResult Result() => _tally.Result([], new ProcessUse(0, 0, 0, 0, 0));

    private static void Near(double expected, double milliseconds) => Assert.InRange(milliseconds, expected * 0.998, expected * 1.002);
}
