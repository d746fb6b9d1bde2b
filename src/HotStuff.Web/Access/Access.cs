namespace HotStuff.Web;

/// <summary>An endpoint's access policy. The default, also for unknown paths, is <see cref="Usual"/>.</summary>
/// <param name="IsForAnyone">Allows unauthenticated reads from anywhere.</param>
/// <param name="TakesTokenInQuery">Accepts <c>?token=</c>, for browser requests that cannot set headers.</param>
/// <param name="IsForOtherSites">Allows cross-site reads.</param>
internal sealed record Access(bool IsForAnyone = false, bool TakesTokenInQuery = false, bool IsForOtherSites = false)
{
    /// <summary>Local callers and token holders.</summary>
    public static Access Usual { get; } = new();

    /// <summary>Load balancer probes.</summary>
    public static Access Health { get; } = new(IsForAnyone: true, IsForOtherSites: true);

    public static Access Page { get; } = new(TakesTokenInQuery: true, IsForOtherSites: true);

    public static Access Feed { get; } = new(TakesTokenInQuery: true);
}
