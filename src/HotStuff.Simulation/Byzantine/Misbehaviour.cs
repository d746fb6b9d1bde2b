using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Replaces or adds effects of an honest replica, using only that replica's keys.</summary>
internal abstract class Misbehaviour(Notebook notes, Random random) : IBehaviour
{
    public long Acts { get; private set; }

    /// <summary>Recently observed messages.</summary>
    protected Notebook Notes => notes;

    /// <summary>The source of randomness.</summary>
    protected Random Random => random;

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        notes.Note(happened, effects);
        return [.. effects.SelectMany(effect => InsteadOf(self, effect)), .. Besides(self, happened)];
    }

    public virtual Block? Answer(BlockId id, Block? block) => block;

    /// <summary>Returns the replacements for an effect.</summary>
    protected virtual IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect) => [effect];

    /// <summary>Returns additional effects for an event.</summary>
    protected virtual IEnumerable<Effect> Besides(ByzantineContext self, ReplicaEvent happened) => [];

    /// <summary>Counts a protocol deviation.</summary>
    protected void Act() => Acts++;

    /// <summary>The effect's outgoing message, or null.</summary>
    protected static ConsensusMessage? MessageOf(Effect effect) => effect switch
    {
        Effect.Send send => send.Message,
        Effect.Broadcast broadcast => broadcast.Message,
        _ => null,
    };

    /// <summary>The same effect with another message.</summary>
    protected static Effect With(Effect effect, ConsensusMessage message) =>
        effect is Effect.Send send ? new Effect.Send(send.To, message) : new Effect.Broadcast(message);
}
