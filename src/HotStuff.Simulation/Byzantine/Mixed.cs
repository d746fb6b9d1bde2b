using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Chains random behaviours, chosen again for each view. Uses <see cref="DelayedEffect"/>.</summary>
internal sealed class Mixed(Notebook notes, Random random, ImmutableArray<IBehaviour> behaviours) : IBehaviour
{
    private const int MaxConcurrent = 3;

    private List<IBehaviour> _now = [];

    public long Acts => behaviours.Sum(behaviour => behaviour.Acts);

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        notes.Note(happened, effects);
        if (effects.Any(effect => effect is Effect.EnteredView))
            _now = [.. behaviours.OrderBy(_ => random.Next()).Take(random.Next(MaxConcurrent + 1))];
        foreach (var behaviour in _now)
            effects = [.. behaviour.Instead(self, happened, effects)];
        return effects;
    }

    public Block? Answer(BlockId id, Block? block)
    {
        foreach (var behaviour in _now)
            block = behaviour.Answer(id, block);
        return block;
    }
}
