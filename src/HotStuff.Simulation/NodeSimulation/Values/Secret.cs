using HotStuff.PrivateValues;

namespace HotStuff.NodeSimulation;

/// <summary>A private value as the workload knows it. Its first bytes are random, and identify it on a disk.</summary>
internal sealed record Secret(int Number, ListedOwner Sender, IReadOnlyList<string> Readers, byte[] Bytes, DateTimeOffset? EraseAt)
{
    public const int MarkerBytes = 16;

    /// <summary>Whether the chain had typed format 6 before the value was shared, and no restore came in between.</summary>
    public bool FollowsRows { get; set; }

    /// <summary>Null until a call has returned it.</summary>
    public PrivateValue? Value { get; set; }

    /// <summary>The members whose copies a call of <c>EraseAsync</c> may have erased.</summary>
    public HashSet<string> MayBeErasedAt { get; } = new(StringComparer.Ordinal);

    /// <summary>Those for which such a call has succeeded since the last restore.</summary>
    public HashSet<string> ErasedAt { get; } = new(StringComparer.Ordinal);

    public ReadOnlySpan<byte> Marker => Bytes.AsSpan(0, MarkerBytes);

    public bool IsOn(ValueDisk disk, bool withDrafts) => disk.Has(Shelf.NameOf(Value!.Id, Bytes.Length), Marker, withDrafts);

    public override string ToString() => $"value {Number} ({Value?.Id}, {Bytes.Length} bytes of {Sender.Name})";
}
