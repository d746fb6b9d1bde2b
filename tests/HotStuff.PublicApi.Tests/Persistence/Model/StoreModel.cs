using System.Collections.Immutable;

namespace HotStuff.Persistence.Tests;

/// <summary>What is stored for one persistence id. The event with the number n has the offset n, and is <c>Events[n - 1]</c>.</summary>
internal sealed record StoreModel(ImmutableList<string> Events, int Deleted, ImmutableSortedDictionary<int, string> Snapshots)
{
    public static StoreModel Empty { get; } = new([], 0, ImmutableSortedDictionary<int, string>.Empty);

    /// <summary>Null at the number 0 if there is no snapshot.</summary>
    public KeyValuePair<int, string> Latest => Snapshots.LastOrDefault();

    public IEnumerable<string> After(int number) => Events.Skip(Math.Max(number, Deleted));

    /// <summary>An older snapshot gives the same state as the latest, as long as all events after it exist.</summary>
    public bool Explains(Entity recovered, KeyValuePair<int, string> snapshot) =>
        Equals(recovered.Snapshot, snapshot.Value) && (snapshot.Value == Latest.Value || Deleted <= snapshot.Key)
        && recovered.Highest == Events.Count && recovered.Events.SequenceEqual(After(snapshot.Key));
}
