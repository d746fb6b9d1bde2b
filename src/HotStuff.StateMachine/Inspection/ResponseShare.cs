namespace HotStuff.StateMachine;

/// <summary>How much of its room for stored responses a member of a typed service uses.</summary>
/// <param name="Owner">The <see cref="ClientGrant.Owner"/>, or <see cref="Everybody"/>.</param>
/// <param name="Commands">The commands whose responses use this room, as the metrics label them.</param>
/// <param name="Used">The bytes that are charged to the member.</param>
/// <param name="Limit">The usage from which its responses may find no room.</param>
internal readonly record struct ResponseShare(string Owner, string Commands, long Used, long Limit)
{
    /// <summary>The clients of a chain without authorities.</summary>
    public const string Everybody = "all";

    /// <summary>Commands with a request id that changed the state. Before typed format 3, also those without one.</summary>
    public const string WithId = "withId";

    public const string WithoutId = "withoutId";

    /// <summary>Commands that were refused or wrote nothing. They still run when their room is full, and so do their retries.</summary>
    public const string WithoutEffect = "withoutEffect";

    /// <summary>The alert <c>HotStuffResponseQuota</c> has the same threshold.</summary>
    public bool IsNearlyFull => Used >= 0.7 * Limit;
}
