using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// The restores that a <see cref="Salvage"/> is for, compared by value. A restore is identified by the floor that it has set, which is
/// its time in microseconds. A wrong clock gives another identity, but not an old one.
/// </summary>
internal sealed record RestoreList
{
    public RestoreList(IEnumerable<View> floors) => All = [.. floors.Distinct().Order()];

    public static RestoreList Empty { get; } = new([]);

    public ImmutableArray<View> All { get; }

    /// <summary>Null unless the bytes are what <see cref="Encode"/> writes for a list that is not empty.</summary>
    public static RestoreList? TryRead(ref CanonicalReader reader)
    {
        List<View> floors = [];
        for (int left = reader.UInt16(); left > 0 && !reader.Failed; left--)
            floors.Add(new View(reader.Int64()));
        return !reader.Failed && floors.Count > 0 && new RestoreList(floors) is var list && list.All.SequenceEqual(floors) ? list : null;
    }

    public byte[] Encode()
    {
        if (All.IsEmpty)
            return [];
        var encoded = new byte[sizeof(ushort) + (All.Length * sizeof(long))];
        var writer = new CanonicalWriter(encoded);
        writer.UInt16((ushort)All.Length);
        foreach (var floor in All)
            writer.Int64(floor.Number);
        return encoded;
    }

    public bool Equals(RestoreList? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.FirstOrDefault().GetHashCode();
}
