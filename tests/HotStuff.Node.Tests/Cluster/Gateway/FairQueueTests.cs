using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster.Tests;

/// <summary>Fair queueing, weighted by the cost of serving each client.</summary>
public sealed class FairQueueTests
{
    private readonly FairQueue<string, int> _queue = new();

    [Fact]
    public void A_client_that_costs_three_times_as_much_is_served_a_third_as_often()
    {
        for (var item = 0; item < 100; item++)
        {
            _queue.Add("expensive", item);
            _queue.Add("cheap", item);
        }

        var served = Enumerable.Range(0, 80).Select(_ => Serve(client => client == "cheap" ? 1 : 3)).ToList();
        Assert.InRange(served.Count(client => client == "cheap"), 58, 62);
    }

    [Fact]
    public void A_new_client_is_served_next_and_gets_no_credit_for_its_idle_time()
    {
        for (var item = 0; item < 10; item++)
            _queue.Add("busy", item);
        for (var round = 0; round < 5; round++)
            Serve(_ => 1);
        _queue.Add("new", 0);
        _queue.Add("new", 1);
        _queue.Add("new", 2);
        Assert.Equal(["new", "busy", "new", "busy"], Enumerable.Range(0, 4).Select(_ => Serve(_ => 1)));
    }

    [Fact]
    public void A_client_with_one_request_at_a_time_is_still_charged_its_cost()
    {
        for (var item = 0; item < 100; item++)
            _queue.Add("cheap", item);
        _queue.Add("expensive", 0);
        var served = 0;
        for (var round = 0; round < 50; round++)
        {
            if (Serve(client => client == "cheap" ? 1 : 9) != "expensive")
                continue;
            served++;
            _queue.Add("expensive", 0);
        }

        Assert.InRange(served, 4, 6);
    }

    [Fact]
    public void A_stream_of_new_clients_does_not_starve_an_old_one()
    {
        for (var item = 0; item < 100; item++)
            _queue.Add("old", item);
        var served = 0;
        for (var round = 0; round < 100; round++)
        {
            _queue.Add($"new {round}", 0);
            served += Serve(_ => 1) == "old" ? 1 : 0;
        }

        Assert.InRange(served, 8, 50);
    }

    private string Serve(Func<string, int> cost)
    {
        var (client, _) = _queue.Next();
        _queue.Charge(client, TimeSpan.FromSeconds(cost(client)));
        return client;
    }
}
