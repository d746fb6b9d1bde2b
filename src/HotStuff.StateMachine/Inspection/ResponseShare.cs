namespace HotStuff.StateMachine;

/// <summary>How much of its room for stored responses a member of a typed service uses.</summary>
/// <param name="Owner">The <see cref="ClientGrant.Owner"/>, or <see cref="Everybody"/>.</param>
/// <param name="IsNamed">Whether it is the room for commands with a request id. Before typed format 3, all commands use that one.</param>
/// <param name="Used">The bytes that are charged to the member.</param>
/// <param name="Limit">The usage from which its commands can be rejected.</param>
internal readonly record struct ResponseShare(string Owner, bool IsNamed, long Used, long Limit)
{
    /// <summary>The clients of a chain without authorities.</summary>
    public const string Everybody = "all";

    /// <summary>The alert <c>HotStuffResponseQuota</c> has the same threshold.</summary>
    public bool IsNearlyFull => Used >= 0.7 * Limit;
}
