using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace HotStuff.Persistence.Tests;

public sealed class EventImportTests
{
    private readonly InMemoryClient _chain = new(new RunTwice(() => new EventStore()));

    [Fact]
    public async Task A_batch_is_stored_once_whole_and_only_after_its_predecessor()
    {
        Assert.Equal(EventStatus.Conflict, await ImportAsync(2, Event("a", 7)));
        Assert.Equal(EventStatus.Ok, await ImportAsync(0, Event("a", 5), Event("b", 1)));
        Assert.Equal(EventStatus.Ok, await ImportAsync(0, Event("a", 5), Event("b", 1)));
        Assert.Equal(EventStatus.Conflict, await ImportAsync(0, Event("c", 1)));
        Assert.Equal(EventStatus.Conflict, await ImportAsync(2, Event("c", 1), Event("a", 5)));
        Assert.Equal(EventStatus.Conflict, await ImportAsync(2, Event("c", 1), Event("c", 1)));
        Assert.Equal(EventStatus.Ok, await SubmitAsync(Request(EventOperation.ImportHighest, "a").Number(3)));

        Assert.Equal((2, 2, 5), (await EndAsync(EventIndex.All), await EndAsync(EventIndex.Ids), await EndAsync(EventIndex.ById, "a")));
    }

    [Fact]
    public async Task No_event_can_be_backdated_after_the_first_ordinary_one_even_if_that_is_deleted()
    {
        var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[100]);
        await SubmitAsync(Request(EventOperation.Append, "a").Text("writer").Number(0).Text("").Number(0).Bytes(events.Span));
        await SubmitAsync(Request(EventOperation.Delete, "a").Number(1));

        Assert.Equal(EventStatus.Conflict, await ImportAsync(0, Event("b", 1)));
        Assert.Equal(EventStatus.Conflict, await ImportAsync(1, Event("b", 1)));
        Assert.Equal(EventStatus.Conflict, await SubmitAsync(Request(EventOperation.ImportHighest, "a").Number(3)));
    }

    [Fact]
    public async Task An_event_that_would_store_many_times_its_length_is_rejected() =>
        Assert.Equal(EventStatus.Malformed, await ImportAsync(0, Event("a", 1) with { Payload = new byte[10] }));

    [Fact]
    public async Task A_batch_that_ends_within_an_event_stores_nothing()
    {
        var second = (Event("b", 1) with { Tags = ["tag"] }).Write().Memory;
        for (var length = 1; length < second.Length; length++)
        {
            var batch = Event("a", 1).Write().Raw(second.Span[..length]);
            Assert.Equal(EventStatus.Malformed, await SubmitAsync(Request(EventOperation.Import).Number(0).Text("").Number(0).Bytes(batch.Span)));
        }

        Assert.Equal(0, await EndAsync(EventIndex.Ids));
    }

    internal static ImportedEvent Event(string id, long sequence) => new(id, sequence, Ticks: 1, [], new byte[100]);

    internal static WireWriter Request(EventOperation operation, string name = "") => new WireWriter().Number((long)operation).Text("s").Text(name);

    private Task<EventStatus> ImportAsync(long offset, params ImportedEvent[] events) => SubmitAsync(Request(EventOperation.Import)
        .Number(offset).Text("").Number(0).Bytes(events.Aggregate(new WireWriter(), (all, one) => all.Raw(one.Write().Span)).Span));

    private async Task<EventStatus> SubmitAsync(WireWriter command) => (EventStatus)(await _chain.SubmitAsync(command.Memory)).Result.Span[0];

    private async Task<long> EndAsync(EventIndex index, string name = "") =>
        StoreClient.Open((await _chain.QueryAsync(Request(EventOperation.End, name).Number((long)index).Memory)).Result).Number();
}
