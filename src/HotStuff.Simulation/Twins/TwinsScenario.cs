using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace HotStuff.Simulation;

/// <summary>Leaders and partitions of the first views (Bano et al., "Twins: BFT Systems Made Robust", arXiv 2004.10617).</summary>
/// <remarks>
/// Nodes 0 to size-1 are the replicas; their twins follow in order. The text form is <c>size/twins</c>, then <c>leader@side|side</c> per
/// round. A digit names a replica, an apostrophe its twin, and a minus marks a stale leader. In <c>4/0 1@00'123 0-@00'2|13</c>, replica 0
/// of four has a twin. Replica 1 leads the unpartitioned view 1. The stale twins lead view 2, with replicas 1 and 3 cut off.
/// </remarks>
/// <param name="Size">1 to 10 replicas.</param>
/// <param name="Twins">Twinned replicas, in ascending order.</param>
/// <param name="Rounds">Views from 1 on. Later views are unpartitioned and round-robin.</param>
internal sealed record TwinsScenario(int Size, ImmutableArray<ReplicaId> Twins, ImmutableArray<TwinsRound> Rounds)
{
    /// <summary>Node count, including twins.</summary>
    public int Nodes => Size + Twins.Length;

    /// <summary>Whether the text forms are the same.</summary>
    public bool Equals(TwinsScenario? other) => other is not null && ToString() == other.ToString();

    public override int GetHashCode() => string.GetHashCode(ToString(), StringComparison.Ordinal);

    /// <summary>The text form.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Size}/");
        foreach (var twin in Twins)
            text.Append(twin.Index);
        foreach (var round in Rounds)
        {
            text.Append(CultureInfo.InvariantCulture, $" {round.Leader.Index}{(round.Stale ? "-" : "")}@");
            text.AppendJoin('|', Enumerable.Range(0, round.Sides.Max() + 1).Select(side => Side(round, side)));
        }

        return text.ToString();
    }

    private string Side(TwinsRound round, int side)
    {
        var text = new StringBuilder();
        for (var replica = 0; replica < Size; replica++)
        {
            if (round.Sides[replica] == side)
                text.Append(replica);
            var twin = Twins.IndexOf(new ReplicaId(replica));
            if (twin >= 0 && round.Sides[Size + twin] == side)
                text.Append(replica).Append('\'');
        }

        return text.ToString();
    }
}

/// <summary>One round of a <see cref="TwinsScenario"/>.</summary>
/// <param name="Leader">The leader; its twin leads too.</param>
/// <param name="Stale">Whether the twinned leader proposes on genesis after a TC.</param>
/// <param name="Sides">Each node's zero-based partition side.</param>
internal sealed record TwinsRound(ReplicaId Leader, bool Stale, ImmutableArray<int> Sides);
