using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>The nonces of the restores that a <see cref="Salvage"/> is for, compared by value.</summary>
internal sealed record RestoreList
{
    public RestoreList(IEnumerable<long> nonces) => All = [.. nonces.Distinct().Order()];

    public static RestoreList Empty { get; } = new([]);

    public ImmutableArray<long> All { get; }

    /// <summary>Null unless the bytes are what <see cref="Encode"/> writes for a list that is not empty.</summary>
    public static RestoreList? TryRead(ref CanonicalReader reader)
    {
        List<long> nonces = [];
        for (int left = reader.UInt16(); left > 0 && !reader.Failed; left--)
            nonces.Add(reader.Int64());
        return !reader.Failed && nonces.Count > 0 && new RestoreList(nonces) is var list && list.All.SequenceEqual(nonces) ? list : null;
    }

    public byte[] Encode()
    {
        if (All.IsEmpty)
            return [];
        var encoded = new byte[sizeof(ushort) + (All.Length * sizeof(long))];
        var writer = new CanonicalWriter(encoded);
        writer.UInt16((ushort)All.Length);
        foreach (var nonce in All)
            writer.Int64(nonce);
        return encoded;
    }

    public bool Equals(RestoreList? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.FirstOrDefault().GetHashCode();
}
