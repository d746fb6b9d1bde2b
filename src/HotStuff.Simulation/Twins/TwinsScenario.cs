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
    private const int MaxSize = 10;

    /// <summary>Node count, including twins.</summary>
    public int Nodes => Size + Twins.Length;

    /// <summary>Reads the text form.</summary>
    /// <exception cref="FormatException">The text is not a scenario.</exception>
    public static TwinsScenario Parse(string text)
    {
        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (parts.Length == 0 || parts[0].Split('/') is not [var sizeText, var twinsText]
            || !int.TryParse(sizeText, NumberStyles.None, CultureInfo.InvariantCulture, out var size) || size is < 1 or > MaxSize)
        {
            throw new FormatException($"not a scenario: '{text}' does not start with size/twins");
        }

        ImmutableArray<ReplicaId> twins = [.. twinsText.Select(digit => new ReplicaId(digit - '0'))];
        if (twins.Any(twin => twin.Index < 0 || twin.Index >= size) || !twins.SequenceEqual(twins.Distinct().Order()))
            throw new FormatException($"not a scenario: '{twinsText}' are not twins of {size} replicas in rising order");
        return new TwinsScenario(size, twins, [.. parts.Skip(1).Select(part => ParseRound(part, size, twins))]);
    }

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

    private static TwinsRound ParseRound(string part, int size, ImmutableArray<ReplicaId> twins)
    {
        if (part.Split('@') is not [[var digit, ..] leaderText, var sidesText] || !char.IsAsciiDigit(digit) || digit - '0' >= size)
            throw new FormatException($"not a round: '{part}' does not start with a leader and @");
        var leader = new ReplicaId(digit - '0');
        if (leaderText.Length > 1 && (leaderText[1..] != "-" || !twins.Contains(leader)))
            throw new FormatException($"not a round: '{part}', only one with a twin may be stale");

        var sides = Enumerable.Repeat(-1, size + twins.Length).ToArray();
        foreach (var (side, nodes) in sidesText.Split('|').Index())
        {
            if (nodes.Length == 0)
                throw new FormatException($"not a round: '{part}' has an empty side");
            for (var rest = nodes.AsSpan(); !rest.IsEmpty;)
            {
                var second = rest.Length > 1 && rest[1] == '\'';
                var replica = rest[0] - '0';
                var node = second ? size + twins.IndexOf(new ReplicaId(replica)) : replica;
                if (replica < 0 || replica >= size || node < (second ? size : 0) || sides[node] >= 0)
                    throw new FormatException($"not a round: '{part}' has a node that does not exist, or one twice");
                sides[node] = side;
                rest = rest[(second ? 2 : 1)..];
            }
        }

        return sides.Contains(-1)
            ? throw new FormatException($"not a round: '{part}' leaves a node out")
            : new TwinsRound(leader, leaderText.Length > 1, [.. sides]);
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
