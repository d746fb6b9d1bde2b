using Akka.Streams;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.Typed;

namespace HotStuff.Samples.Tests.AkkaApplication;

[Trait("Run", "long")]
public sealed class ProjectionTests : Akka.TestKit.Xunit2.TestKit
{
    private readonly TypedClient _client = new(new InMemoryClient(new Warehouse()));

    [Fact]
    public async Task A_projection_repeats_only_the_change_that_it_failed_to_store()
    {
        var model = new ReservedItems(_client) { FailsOnceAt = 2 };
        foreach (var items in (int[])[1, 10, 100])
            await _client.SendAsync(new Reserve("a", items));

        await Projection.Create(_client, model).Where(position => position.Number == 3)
            .RunWith(Sink.First<ChangePosition>(), Sys).Soon();

        Assert.Null(model.FailsOnceAt);
        Assert.Equal((111, 0), (model.Stored.Total, model.Rebuilds));
    }

    [Fact]
    public async Task A_projection_of_another_history_is_rebuilt_and_continues()
    {
        var lost = new TypedClient(new InMemoryClient(new Warehouse()));
        await lost.SendAsync(new Reserve("lost", 1000));
        var model = new ReservedItems(_client);
        await model.ApplyAsync(await lost.ChangesAsync().FirstAsync().Soon());
        await _client.SendAsync(new Reserve("a", 1));

        await AssertRebuiltAsync(model, total: 1);
    }

    [Fact]
    public async Task A_projection_whose_position_has_expired_is_rebuilt_and_continues()
    {
        // Together, these exceed the 64 MiB of the change feed.
        var large = new Reserve("a", 1, new string('x', 60_000));
        for (var i = 0; i < 1200; i++)
            await _client.SendAsync(large);

        await AssertRebuiltAsync(new ReservedItems(_client), total: 1200);
    }

    private async Task AssertRebuiltAsync(ReservedItems model, int total)
    {
        var positions = Projection.Create(_client, model).RunWith(Sink.Queue<ChangePosition>(), Sys.Materializer());
        await positions.PullAsync().Soon();
        await _client.SendAsync(new Reserve("b", 10));
        await positions.PullAsync().Soon();

        Assert.Equal((total + 10, 1), (model.Stored.Total, model.Rebuilds));
    }
}
