using System.Collections.Immutable;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Reads the scenarios that a failed search prints, so that a test can repeat one.</summary>
internal static class TwinsText
{
    private const int MaxSize = 10;

    extension(TwinsScenario)
    {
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
}
