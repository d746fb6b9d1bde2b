using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;
using static HotStuff.Persistence.Tests.EventImportTests;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class OldEventImportTests
{
    private readonly InMemoryClient _chain = new(new RunTwice(() => new EventStore()));

    [Fact]
    public async Task Typed_format_2_rejects_both_commands_as_older_replicas_do()
    {
        _chain.TypedFormat = 2;

        Assert.Equal(EventStatus.Malformed, await ImportAsync(0, Event("a", 1)));
        Assert.Equal(EventStatus.Malformed, await SubmitAsync(Request(EventOperation.ImportHighest, "a").Number(3)));
        Assert.Equal(0, await EndAsync(EventIndex.Ids));
    }

    private Task<EventStatus> ImportAsync(long offset, params ImportedEvent[] events) => SubmitAsync(Request(EventOperation.Import)
        .Number(offset).Text("").Number(0).Bytes(events.Aggregate(new WireWriter(), (all, one) => all.Raw(one.Write().Span)).Span));

    private async Task<EventStatus> SubmitAsync(WireWriter command) => (EventStatus)(await _chain.SubmitAsync(command.Memory)).Result.Span[0];

    private async Task<long> EndAsync(EventIndex index, string name = "") =>
        StoreClient.Open((await _chain.QueryAsync(Request(EventOperation.End, name).Number((long)index).Memory)).Result).Number();
}
