namespace HotStuff.Persistence;

/// <summary>The replicas have executed a request, and rejected it.</summary>
internal sealed class StoreException(EventStatus status, string? reason = null) : InvalidOperationException(reason ?? status switch
{
    EventStatus.Conflict =>
        "another actor with this persistence id has written events since this actor recovered, or its earlier events were lost",
    EventStatus.Missing => "the data was deleted during the request, or the chain was restored to an earlier state",
    EventStatus.QuotaExceeded =>
        "the write would exceed this member's storage quota: delete events or snapshots, or have the chain's owners raise the quota",
    _ => "the replicas did not understand the request; check that they run with --machine events",
})
{
    public EventStatus Status => status;
}
