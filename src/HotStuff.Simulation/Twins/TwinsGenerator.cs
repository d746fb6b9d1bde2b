using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Generates Twins scenarios.</summary>
/// <remarks>
/// <para>
/// The exhaustive set has five nodes: four replicas and a twin of replica 0. A round has 5 leader choices (three honest replicas, normal
/// twins, stale twins) and 41 partitions into at most three sides. Of these, 13 have at most two sides and a quorum of three distinct
/// replicas: all together (1), one node apart (5), two apart (7). A round without a quorum lasts until the network heals, so it must come
/// last.
/// </para>
/// <list type="bullet">
/// <item><see cref="Wide"/>: every sequence of three rounds, with the 13 partitions in the first two and all 41 in the last.</item>
/// <item><see cref="AfterCalm"/>: one or two unpartitioned rounds, then three rounds with the 13 partitions and 4 leaders (twins are always
/// stale). This covers a chained commit: two certified blocks, a third with a hidden QC, and a forking leader.</item>
/// </list>
/// <para>
/// Renaming the twins, or honest replicas of equal role, gives equivalent scenarios. Only the first of each class is kept (class size up to
/// 3! x 2, or 2 x 2 after unpartitioned rounds). The round-robin views that follow are not symmetric, and thus only sampled.
/// </para>
/// </remarks>
internal static class TwinsGenerator
{
    private const int Size = 4;
    private const int Nodes = 5;
    private const int Quorum = 3;
    private const int Rounds = 3;

    private static readonly ReplicaId CalmLeader = new(1);
    private static readonly ImmutableArray<ReplicaId> Twins = [new ReplicaId(0)];

    /// <summary>All possible rounds, starting with the 13 quorum partitions.</summary>
    private static readonly ImmutableArray<TwinsRound> Choices = AllChoices();

    private static readonly int WithQuorum = Choices.Count(HasQuorumOfTwoSides);

    /// <summary>The permutation of choices for each node renaming.</summary>
    private static readonly ImmutableArray<int[]> Renamings = AllRenamings();

    /// <summary>
    /// Enumerates <see cref="Wide"/>, then <see cref="AfterCalm"/> for one and two rounds. The order is stable, so work can be split by
    /// scenario number.
    /// </summary>
    public static IEnumerable<TwinsScenario> Exhaustive(bool upToSymmetry = true) =>
        Wide(upToSymmetry).Concat(AfterCalm(1, upToSymmetry)).Concat(AfterCalm(2, upToSymmetry));

    /// <summary>Every sequence of three rounds.</summary>
    public static IEnumerable<TwinsScenario> Wide(bool upToSymmetry = true) =>
        Sequences([], upToSymmetry ? Renamings : [], (round, choice) => round == Rounds - 1 || choice < WithQuorum);

    /// <summary>
    /// Every sequence of three rounds with stale twins, after <paramref name="calm"/> (0 or more) unpartitioned rounds led by replica 1.
    /// </summary>
    public static IEnumerable<TwinsScenario> AfterCalm(int calm, bool upToSymmetry = true)
    {
        var before = Enumerable.Repeat(new TwinsRound(CalmLeader, Stale: false, [.. Enumerable.Repeat(0, Nodes)]), calm);
        var fixing = Array.IndexOf([.. Choices.Select(Key)], Key(before.FirstOrDefault() ?? Choices[0]));
        return Sequences(
            [.. before],
            upToSymmetry ? [.. Renamings.Where(renaming => calm == 0 || renaming[fixing] == fixing)] : [],
            (_, choice) => choice < WithQuorum && (Choices[choice].Leader != Twins[0] || Choices[choice].Stale));
    }

    /// <summary>Endless random scenarios. About three quarters of the partitions contain a quorum.</summary>
    /// <param name="size">4 to 10 replicas.</param>
    /// <param name="twins">Twinned replicas, lowest ids first; at most floor((size-1)/3).</param>
    /// <param name="rounds">At least 1.</param>
    /// <param name="seed">Non-negative.</param>
    public static IEnumerable<TwinsScenario> Sampled(int size, int twins, int rounds, long seed)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 4);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, 10);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(twins, (size - 1) / 3);
        ArgumentOutOfRangeException.ThrowIfLessThan(rounds, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(seed);
        var dice = new Dice((ulong)seed);
        ImmutableArray<ReplicaId> pairs = [.. Enumerable.Range(0, twins).Select(i => new ReplicaId(i))];
        while (true)
            yield return new TwinsScenario(size, pairs, [.. Enumerable.Range(0, rounds).Select(_ => Round())]);

        TwinsRound Round()
        {
            var leader = dice.Below(size);
            var sides = Sides();
            for (var attempt = 0; attempt < 20 && dice.Below(4) > 0 && !HasQuorum(sides); attempt++)
                sides = Sides();
            return new TwinsRound(new ReplicaId(leader), leader < twins && dice.Below(2) == 0, sides);
        }

        ImmutableArray<int> Sides()
        {
            var max = dice.Between(1, 3);
            return Normalized([.. Enumerable.Range(0, size + twins).Select(_ => dice.Below(max))]);
        }

        bool HasQuorum(ImmutableArray<int> sides) =>
            sides.Distinct().Any(side =>
                sides.Index().Where(node => node.Item == side)
                    .Select(node => node.Index < size ? node.Index : node.Index - size).Distinct().Count()
                >= size - ((size - 1) / 3));
    }

    private static IEnumerable<TwinsScenario> Sequences(
        ImmutableArray<TwinsRound> before, ImmutableArray<int[]> renamings, Func<int, int, bool> isAllowed)
    {
        return From([]);

        IEnumerable<TwinsScenario> From(int[] choices)
        {
            if (choices.Length == Rounds)
                return [new TwinsScenario(Size, Twins, [.. before, .. choices.Select(choice => Choices[choice])])];
            return Enumerable.Range(0, Choices.Length)
                .Where(choice => isAllowed(choices.Length, choice))
                .Select(choice => (int[])[.. choices, choice])
                .Where(sequence => renamings.All(renaming => !IsEarlier(renaming, sequence)))
                .SelectMany(From);
        }
    }

    /// <summary>Whether the renamed sequence sorts earlier. Its extensions then do too, so prefixes can be pruned.</summary>
    private static bool IsEarlier(int[] renaming, int[] sequence)
    {
        foreach (var choice in sequence)
        {
            if (renaming[choice] != choice)
                return renaming[choice] < choice;
        }

        return false;
    }

    private static ImmutableArray<TwinsRound> AllChoices() =>
    [
        .. from sides in AllSides()
           from leader in (IEnumerable<(int Replica, bool Stale)>)[(0, false), (0, true), (1, false), (2, false), (3, false)]
           let round = new TwinsRound(new ReplicaId(leader.Replica), leader.Stale, sides)
           orderby HasQuorumOfTwoSides(round) ? 0 : 1
           select round,
    ];

    /// <summary>All partitions of the nodes into at most three sides.</summary>
    private static IEnumerable<ImmutableArray<int>> AllSides() =>
        Enumerable.Range(0, (int)Math.Pow(3, Nodes))
            .Select(number => Normalized([.. Enumerable.Range(0, Nodes).Select(node => number / (int)Math.Pow(3, node) % 3)]))
            .DistinctBy(sides => string.Join(',', sides));

    /// <summary>Renumbers sides by first occurrence.</summary>
    private static ImmutableArray<int> Normalized(int[] sides)
    {
        var order = sides.Distinct().ToList();
        return [.. sides.Select(side => order.IndexOf(side))];
    }

    private static bool HasQuorumOfTwoSides(TwinsRound round) =>
        round.Sides.Max() <= 1
        && Enumerable.Range(0, 2).Any(side =>
            Enumerable.Range(0, Nodes).Where(node => round.Sides[node] == side).Select(node => node % Size).Distinct().Count() >= Quorum);

    private static ImmutableArray<int[]> AllRenamings()
    {
        var index = Choices.Index().ToDictionary(choice => Key(choice.Item), choice => choice.Index, StringComparer.Ordinal);
        int[][] honest = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];
        return
        [
            .. from names in honest
               from swap in (bool[])[false, true]
               let nodes = (int[])[swap ? Size : 0, .. names, swap ? 0 : Size]
               select Choices.Select(choice => index[Key(Renamed(choice, nodes))]).ToArray(),
        ];

        static TwinsRound Renamed(TwinsRound round, int[] nodes)
        {
            var sides = new int[Nodes];
            for (var node = 0; node < Nodes; node++)
                sides[nodes[node]] = round.Sides[node];
            var leader = round.Leader.Index == 0 ? round.Leader : new ReplicaId(nodes[round.Leader.Index]);
            return round with { Leader = leader, Sides = Normalized(sides) };
        }
    }

    private static string Key(TwinsRound round) => $"{round.Leader} {round.Stale} {string.Join(',', round.Sides)}";
}
