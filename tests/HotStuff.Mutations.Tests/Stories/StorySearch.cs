using System.Text;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Tries all short stories of restores, the shortest first (docs/internals/testing.md, "Search of stories").</summary>
internal static class StorySearch
{
    public static Bounds Short => new(Writes: 0, Revocations: 1, Changes: 2, Restores: 2, Drafts: 2, Mishaps: 1);

    /// <summary>For <see cref="Cast.Others"/>. Revocations do not depend on the number of validators.</summary>
    public static Bounds Shorter => Short with { Revocations = 0 };

    /// <summary>Returns the number of states, and of those with two salvages and a change of validators between them.</summary>
    public static (int States, int Deep) Run(Cast cast, Bounds bounds)
    {
        var chain = new StoryChain(cast);
        var (steps, endings, start) = (new StorySteps(chain), new StoryEndings(chain), chain.Write(chain.First, revokes: false));
        var open = new Queue<Story>([new([new(start, start), new(chain.First, chain.First), new(chain.First, chain.First)], start, bounds)]);
        var (seen, deep) = (new HashSet<Digest>(), 0);
        while (open.TryDequeue(out var story))
        {
            try
            {
                endings.CheckAll(story);
                foreach (var next in steps.From(story).Where(next => seen.Add(Digest.Of(Encoding.UTF8.GetBytes(next.Key)))))
                    open.Enqueue(next);
            }
            catch (InvariantBrokenException broken)
            {
                throw new InvariantBrokenException($"{broken.Message}, with {cast.Name} validators, after{story}", broken);
            }

            deep += story.FormerHeads is [_, { Epochs.Latest: { Salvage: null } between }, ..] && between.Limits.HistoryId != default ? 1 : 0;
        }

        return (seen.Count + 1, deep);
    }

    public static void Check(bool holds, string invariant, Func<string> otherwise)
    {
        if (!holds)
            throw new InvariantBrokenException(invariant, otherwise());
    }
}
