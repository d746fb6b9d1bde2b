namespace HotStuff.PrivateValues;

/// <summary>What a fetch has achieved. A value that is in neither list was not needed, or another call is fetching it.</summary>
/// <param name="Downloaded">The values that were verified and stored.</param>
/// <param name="Missing">The values that no holder has delivered.</param>
/// <param name="Sender">The name of their sender.</param>
/// <param name="Reasons">Why the holders have failed.</param>
internal sealed record FetchResult(List<Guid> Downloaded, List<Guid> Missing, string Sender = "", string Reasons = "")
{
    /// <summary>The problem with the first missing value.</summary>
    public string? Problem => Missing is [var first, .. var others] ? Describe(first, others.Count > 0 ? ", among others," : "") : null;

    public string? ProblemOf(Guid id) => Missing.Contains(id) ? Describe(id, "") : null;

    private string Describe(Guid id, string others) => $"the value {id} of {Sender}{others} has not arrived: {Reasons}";
}
