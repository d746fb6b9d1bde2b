namespace HotStuff.PrivateValues;

/// <summary>What a fetch has achieved. A value that is in neither list was not needed, or another call is fetching it.</summary>
/// <param name="Downloaded">The values that were verified and stored.</param>
/// <param name="Missing">The values that no holder has delivered.</param>
/// <param name="Sender">The name of their sender.</param>
/// <param name="Reasons">Why the holders have failed.</param>
internal sealed record FetchResult(List<Guid> Downloaded, List<Guid> Missing, string Sender = "", string Reasons = "")
{
    public string? ProblemOf(Guid id) => Missing.Contains(id) ? Describe(id) : null;

    public string Describe(Guid id) => $"the value {id} of {Sender} has not arrived: {Reasons}";
}
