using CsCheck;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

public sealed class CommandWindowTests
{
    private const int Capacity = 8;
    private const int Needed = 3;

    private static readonly ClientId Client = new(1);

    /// <summary>Compares with a model that keeps each replica's latest reply and counts them.</summary>
    [Fact]
    public void A_command_is_decided_by_the_first_result_that_f_plus_1_replicas_latest_votes_agree_on()
    {
        var vote = Gen.Select(Gen.Int[0, 6], Gen.Long[1, Capacity + 2], Gen.Byte[0, 2]);
        vote.Array[0, 80].Sample(votes =>
        {
            var window = new CommandWindow(Capacity, Needed) { MaxSpan = Capacity + 2 };
            var sink = new Sink();
            Send(window, sink, Capacity);
            var words = new Dictionary<(long, int), byte>();
            var expected = new Dictionary<long, byte>();
            var deliveries = new Deliveries();

            foreach (var (replica, sequence, result) in votes)
            {
                window.Vote(replica, Results.Of(Client, sequence, CommandStatus.Executed, result), deliveries);
                words[(sequence, replica)] = result;
                if (words.Count(word => word.Key.Item1 == sequence && word.Value == result) >= Needed && sequence <= Capacity)
                    expected.TryAdd(sequence, result);
            }

            deliveries.Flush(new Lock());
            var decided = sink.Outcomes.ToDictionary(outcome => outcome.Sequence, outcome => outcome.Result.Span[0]);
            Assert.Equal(expected.OrderBy(pair => pair.Key), decided.OrderBy(pair => pair.Key));
            var oldest = 1;
            while (expected.ContainsKey(oldest))
                oldest++;
            Assert.Equal(oldest, window.Oldest);
            Assert.Equal(Math.Min(expected.Count, oldest + 1), window.Room);
        });
    }

    [Fact]
    public void A_result_for_an_unsent_command_is_ignored()
    {
        var window = new CommandWindow(Capacity, 1);
        var sink = new Sink();
        window.Add(sink, 0, 0);
        var deliveries = new Deliveries();

        window.Vote(0, Results.Of(Client, 1, CommandStatus.Executed), deliveries);
        window.Vote(0, Results.Of(Client, CommandBatch.MaxSequence, CommandStatus.Executed), deliveries);

        deliveries.Flush(new Lock());
        Assert.Empty(sink.Outcomes);
        Assert.Equal(1, window.Oldest);
    }

    [Fact]
    public void A_window_grows_with_the_commands_in_flight()
    {
        var window = new CommandWindow(1_000, 1);
        var sink = new Sink();
        var deliveries = new Deliveries();
        foreach (var count in new[] { 3, 10, 1_000 })
        {
            var batch = Send(window, sink, count);
            for (var i = count - 1; i >= 0; i--)
                window.Vote(0, Results.Of(Client, batch.FirstSequence + i, CommandStatus.Executed), deliveries);
            Assert.Equal(0, batch.Undecided);
        }

        deliveries.Flush(new Lock());
        Assert.Equal(Enumerable.Range(1, 1_013), sink.Outcomes.Select(outcome => (int)outcome.Sequence).Order());
    }

    [Fact]
    public void Window_slots_are_reused()
    {
        var window = new CommandWindow(3, 1);
        var sink = new Sink();
        var deliveries = new Deliveries();
        for (var round = 0; round < 100; round++)
        {
            var batch = Send(window, sink, 3);
            Assert.Equal(0, window.Room);
            for (var i = 2; i >= 0; i--)
                window.Vote(0, Results.Of(Client, batch.FirstSequence + i, CommandStatus.Executed), deliveries);
            Assert.Equal(0, batch.Undecided);
        }

        deliveries.Flush(new Lock());
        Assert.Equal(Enumerable.Range(1, 300), sink.Outcomes.Select(outcome => (int)outcome.Sequence).Order());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(3)]
    public void Differing_results_are_reported_once_all_have_replied_or_at_the_timeout(int answers)
    {
        var window = new CommandWindow(Capacity, 2) { Replicas = 4 };
        var caller = new TaskCompletionSource<CommandResult>();
        var batch = new OutstandingBatch(window.Add(caller, 0, 0), 1, new Submit(), 0);
        window.Attach(batch);

        for (var replica = 0; replica < answers; replica++)
            window.Vote(replica, Results.Of(Client, 1, CommandStatus.Executed, (byte)replica), new Deliveries());
        Assert.Equal(answers == 4, caller.Task.IsFaulted);
        window.Fail(batch, ClientFailure.TimedOut, isFinal: false, new Deliveries());

        Assert.Contains($"gave {answers} different results", caller.Task.Exception!.InnerException!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_with_differing_results_leaves_the_window_at_its_retry()
    {
        var window = new CommandWindow(Capacity, 2) { Replicas = 4 };
        var batch = new OutstandingBatch(window.Add(new TaskCompletionSource<CommandResult>(), 0, 0), 1, new Submit(), 0);
        window.Attach(batch);

        for (var replica = 0; replica < 4; replica++)
            window.Vote(replica, Results.Of(Client, 1, CommandStatus.Executed, (byte)replica), new Deliveries());
        for (var replica = 0; replica < 2; replica++)
            window.Vote(replica, Results.Of(Client, 1, CommandStatus.ResultForgotten), new Deliveries());

        Assert.Equal(0, batch.Undecided);
    }

    private static OutstandingBatch Send(CommandWindow window, IResultSink sink, int count)
    {
        var first = window.Next;
        for (var i = 0; i < count; i++)
            window.Add(sink, tag: 0, index: i);
        var batch = new OutstandingBatch(first, count, new Submit(), 0);
        window.Attach(batch);
        return batch;
    }
}
