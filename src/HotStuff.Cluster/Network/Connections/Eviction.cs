namespace HotStuff.Network;

/// <summary>Chooses the unauthenticated connection to close when there are too many.</summary>
internal static class Eviction
{
    /// <summary>The oldest connection of the host that has the most, so that a flood displaces only its own connections.</summary>
    public static T? OldestOfBusiestHost<T>(IEnumerable<T> oldestFirst, Func<T, string?> hostOf)
        where T : class =>
        oldestFirst.GroupBy(hostOf, StringComparer.Ordinal).MaxBy(host => host.Count())?.First();
}
