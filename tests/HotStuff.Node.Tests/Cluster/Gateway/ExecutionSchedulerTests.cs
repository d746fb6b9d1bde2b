using HotStuff.Cluster.Clients;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>How clients share execution time.</summary>
public sealed class ExecutionSchedulerTests
{
    private readonly ManualTime _time = new();
    private readonly List<CommandSegment> _ordered = [];
    private readonly ExecutionScheduler _scheduler;

    public ExecutionSchedulerTests() => _scheduler = new ExecutionScheduler(replicas: 1, _time, _ordered.Add);

    [Fact]
    public void Expensive_commands_are_ordered_no_faster_than_they_are_executed()
    {
        var tickets = Submit(Client(cost: 100), id: 1, segments: 10);
        Assert.Equal(3, _ordered.Count);

        _scheduler.End(tickets[0]);
        _scheduler.SubmitWaiting();
        Assert.Equal([1L, 2L, 3L, 4L], _ordered.Select(segment => segment.FirstSequence));
    }

    [Fact]
    public void Cheap_commands_are_ordered_at_once_however_many()
    {
        Submit(Client(cost: 0.001), id: 1, segments: 10_000);
        Assert.Equal(10_000, _ordered.Count);
    }

    [Fact]
    public void A_client_with_cheap_commands_does_not_wait_for_those_with_expensive_ones()
    {
        for (var id = 1; id <= 5; id++)
            Submit(Client(cost: 200), id, segments: 10);
        Submit(Client(cost: 0.1), id: 6, segments: 1);
        Assert.Equal(TestValidators.IdOf(6), _ordered[^1].Client);
    }

    [Fact]
    public void Clients_share_execution_time_by_the_cost_of_their_commands()
    {
        var (expensive, cheap) = (Submit(Client(cost: 200), id: 1, segments: 20), Submit(Client(cost: 50), id: 2, segments: 20));
        var all = expensive.Concat(cheap).ToList();
        while (_ordered.Count < 20)
        {
            _scheduler.End(all.First(ticket => ticket is { HasBegun: true, IsOver: false }));
            _scheduler.SubmitWaiting();
        }

        Assert.InRange(_ordered.Count(segment => segment.Client == TestValidators.IdOf(2)), 14, 17);
    }

    [Fact]
    public void Repeated_commands_are_ordered_again_only_if_they_were_already_admitted()
    {
        var tickets = Submit(Client(cost: 300), id: 1, segments: 2);
        Assert.Single(_ordered);
        _scheduler.Order(tickets[1], tickets[1].Segment!);
        Assert.Single(_ordered);
        _scheduler.Order(tickets[0], tickets[0].Segment!);
        Assert.Equal([1L, 1L], _ordered.Select(segment => segment.FirstSequence));
    }

    [Fact]
    public void A_client_within_its_share_is_not_blocked_by_batches_that_never_execute()
    {
        Submit(Client(cost: 300), id: 1, segments: 1);
        Submit(Client(cost: 10), id: 2, segments: 5);
        Assert.Equal(6, _ordered.Count);
    }

    [Fact]
    public void Other_batches_do_not_restart_the_wait_for_a_lost_one()
    {
        Submit(Client(cost: 300), id: 1, segments: 1);
        var waiting = Submit(Client(cost: 300), id: 2, segments: 1).Single();
        for (var second = 0; second < 5; second++)
        {
            Assert.False(waiting.HasBegun);
            _time.Advance(TimeSpan.FromSeconds(1));
            _scheduler.End(Submit(Client(cost: 0.1), id: 3, segments: 1).Single());
        }

        Assert.True(waiting.HasBegun);
    }

    [Fact]
    public void Lost_commands_do_not_block_others_permanently()
    {
        var lost = Submit(Client(cost: 300), id: 1, segments: 1).Single();
        Submit(Client(cost: 300), id: 2, segments: 2);
        Assert.Single(_ordered);

        _time.Advance(TimeSpan.FromSeconds(5));
        _scheduler.SubmitWaiting();
        Assert.Equal(2, _ordered.Count);
        _scheduler.End(lost);
        _scheduler.SubmitWaiting();
        Assert.Equal(2, _ordered.Count);
    }

    /// <summary>A client whose segments each take the given number of milliseconds to execute.</summary>
    private static ExecutionScheduler.Client Client(double cost)
    {
        var client = new ExecutionScheduler.Client();
        for (var i = 0; i < 100; i++)
            client.Measure(1, TimeSpan.FromMilliseconds(cost));
        return client;
    }

    private List<ExecutionScheduler.Ticket> Submit(ExecutionScheduler.Client client, int id, int segments)
    {
        var tickets = new List<ExecutionScheduler.Ticket>();
        for (var sequence = 1; sequence <= segments; sequence++)
        {
            tickets.Add(new ExecutionScheduler.Ticket(client));
            _scheduler.Order(tickets[^1], TestValidators.Segment((ulong)id, sequence, new byte[1]));
            _scheduler.SubmitWaiting();
        }

        return tickets;
    }
}
