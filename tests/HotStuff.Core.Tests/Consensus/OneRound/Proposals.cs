using System.Collections.Immutable;
using System.Numerics;

namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>The blocks that the leaders of all views sign: an honest leader one, a Byzantine leader two, on any parents.</summary>
/// <remarks>
/// A block is a number: 0 is the genesis block, 2v-1 the first block of view v, and 2v the second. A set of blocks is a bit mask.
/// </remarks>
internal sealed class Proposals
{
    public const int Genesis = 0;

    private readonly ImmutableArray<int?> _parents;
    private readonly ImmutableArray<int> _branches;

    private Proposals(ImmutableArray<int?> parents)
    {
        // The view after the last one has no blocks.
        _parents = parents.Add(null).Add(null);
        var blocks = Enumerable.Range(0, _parents.Length);
        _branches = [.. blocks.Select(ancestor => SetOf(blocks.Where(block => Extends(block, ancestor))))];
    }

    public int Views => (_parents.Length / 2) - 1;

    /// <summary>For each view, from view 1 on, whether its leader is Byzantine: all possibilities.</summary>
    public static IEnumerable<IReadOnlyList<bool>> Leaders(int views) =>
        Enumerable.Range(0, 1 << views).Select(pattern => Enumerable.Range(0, views).Select(view => (pattern & (1 << view)) != 0).ToList());

    /// <summary>All choices of blocks with these leaders.</summary>
    /// <param name="byzantine">Whether the leader of a view is Byzantine, from view 1 on.</param>
    public static IEnumerable<Proposals> All(IEnumerable<bool> byzantine)
    {
        IEnumerable<ImmutableArray<int?>> all = [[null]];
        foreach (var signsTwo in byzantine)
        {
            // The two blocks of a view are interchangeable, so one order of their parents is enough.
            all =
                from parents in all
                from first in Signed(parents)
                from second in signsTwo ? Signed(parents).Where(parent => parent >= first) : [null]
                select parents.Add(first).Add(second);
        }

        return all.Select(parents => new Proposals(parents));
    }

    public static int ViewOf(int block) => (block + 1) / 2;

    public static string NameOf(int block) => block == Genesis ? "genesis" : $"{(block % 2 == 1 ? 'a' : 'b')}{ViewOf(block)}";

    /// <summary>The set of the blocks of a view, signed or not.</summary>
    public static int InView(int view) => view == 0 ? 1 << Genesis : 3 << ((2 * view) - 1);

    /// <summary>The set of the blocks below a view, signed or not.</summary>
    public static int Below(int view) => (1 << ((2 * view) - 1)) - 1;

    public static int SetOf(IEnumerable<int> blocks) => blocks.Aggregate(0, (set, block) => set | (1 << block));

    public static IEnumerable<int> In(int blocks)
    {
        for (; blocks != 0; blocks &= blocks - 1)
            yield return BitOperations.TrailingZeroCount(blocks);
    }

    /// <summary>The block of the highest view in a set that is not empty.</summary>
    public static int LastOf(int blocks) => BitOperations.Log2((uint)blocks);

    public bool IsByzantine(int view) => _parents[2 * view] is not null;

    /// <summary>The set of a block and all that extend it.</summary>
    public int BranchOf(int block) => _branches[block];

    /// <summary>The set of the blocks of a view whose parents are in a set.</summary>
    public int Children(int view, int parents)
    {
        var (first, second) = ((2 * view) - 1, 2 * view);
        return (HasParentIn(first, parents) ? 1 << first : 0) | (HasParentIn(second, parents) ? 1 << second : 0);
    }

    public bool HasParentIn(int block, int parents) => _parents[block] is { } parent && (parents & (1 << parent)) != 0;

    public override string ToString() => string.Join(
        ", ",
        _parents.Index().Where(block => block.Item is not null).Select(block => $"{NameOf(block.Index)} on {NameOf(block.Item!.Value)}"));

    private static IEnumerable<int?> Signed(ImmutableArray<int?> parents) =>
        Enumerable.Range(0, parents.Length).Where(block => block == Genesis || parents[block] is not null).Select(block => (int?)block);

    private bool Extends(int? block, int ancestor)
    {
        while (block > ancestor)
            block = _parents[block.Value];
        return block == ancestor;
    }
}
