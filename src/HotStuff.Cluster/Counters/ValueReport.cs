namespace HotStuff.Cluster;

/// <summary>What the host of private values in a node's process reports about itself.</summary>
/// <param name="Missing">How many values the member should hold, but no holder has delivered for five seconds or more.</param>
/// <param name="SetAside">How many values are on disk although the chain does not know them, as after a restore.</param>
/// <param name="Problems">The host's lasting problems, including missing values. They may contain paths and addresses.</param>
/// <param name="Values">The missing and the set-aside values, or some thousands of them.</param>
internal sealed record ValueReport(long Missing, long SetAside, IReadOnlyList<string> Problems, IReadOnlyList<ListedValue> Values);

/// <summary>A private value that is missing or set aside.</summary>
/// <param name="Sender">The name or id of the member that shared it.</param>
/// <param name="Id">The value's id.</param>
/// <param name="SetAsideUntil">When the host will delete it; null if it is missing.</param>
internal sealed record ListedValue(string Sender, Guid Id, DateTimeOffset? SetAsideUntil);
