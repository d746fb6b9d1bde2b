using System.Text.Json.Nodes;

namespace HotStuff.StateMachine.Events;

/// <summary>Names the commands and failures of the event store for operators.</summary>
internal sealed class EventViews(EventStore store) : EntryViews(store, ((IStoredMachine)store).Store)
{
    private readonly EventStore _events = store;

    public override bool WasRepeated => _events.WasRepeated;

    public override (string? Name, JsonNode? Arguments) Decode(ReadOnlySpan<byte> command)
    {
        var request = new WireReader(command.ToArray());
        var operation = (EventOperation)request.Number(byte.MaxValue);
        return !Enum.IsDefined(operation) ? base.Decode(command) : (operation.ToString(), new JsonObject
        {
            ["space"] = Shown.Text(request.Bytes().Span),
            ["name"] = Shown.Text(request.Bytes().Span),
            ["data"] = Shown.Text(request.Rest.Span),
        });
    }

    public override RefusalReason? RefusalIn(ReadOnlySpan<byte> result) =>
        result is [not (byte)EventStatus.Ok] ? new RefusalReason("refused", ((EventStatus)result[0]).ToString(), Detail: null) : null;
}
