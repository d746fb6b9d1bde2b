namespace HotStuff.StateMachine.Events;

/// <summary>Chooses the event store's behavior. In an earlier format, each command has the result that older replicas give it.</summary>
internal static class EventFormats
{
    private static readonly EventFormat Latest = new();

    private static readonly EventFormat Third = Latest with { WriteDigestBytes = 16 };

    private static readonly EventFormat Second = Third with
    {
        DeletesAtomically = false,
        RemembersReleases = false,
        UnknownOperations = [EventOperation.Discard, EventOperation.ReplaceSnapshot, EventOperation.Import, EventOperation.ImportHighest],
    };

    public static EventFormat Of(in CommandContext context) => context.TypedFormat switch
    {
        <= 2 => Second,
        3 => Third,
        _ => Latest,
    };
}
