using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Makes each <see cref="Write"/> of the consensus actor durable (fsync) and replies <see cref="Written"/>. An exception stops the node,
/// because messages must not leave without a durable record.
/// </summary>
internal sealed class WriterActor(IReplicaStore store) : UntypedActor
{
    /// <summary>Props of the actor.</summary>
    public static Props Props(IReplicaStore store) => ActorProps.Of(() => new WriterActor(store));

    protected override void OnReceive(object message)
    {
        if (message is not Write write)
        {
            Unhandled(message);
            return;
        }

        store.Persist(write.Record, write.Blocks.AsSpan());
        Sender.Tell(Written.Instance);
    }

    /// <summary>A record, and the blocks that must be durable with it.</summary>
    /// <param name="Record">The latest record.</param>
    /// <param name="Blocks">The blocks, in write order.</param>
    public sealed record Write(SafetyRecord Record, ImmutableArray<Block> Blocks);

    /// <summary>The last write is durable.</summary>
    public sealed class Written
    {
        /// <summary>The singleton.</summary>
        public static readonly Written Instance = new();

        private Written()
        {
        }
    }
}
