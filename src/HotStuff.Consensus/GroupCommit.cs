using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Queues the effects that follow a Persist until its fsync completes, while the protocol continues. The next write takes all queued blocks
/// and the latest record. That record subsumes earlier ones, so one fsync serves them all.
/// </summary>
internal sealed class GroupCommit
{
    /// <summary>Queue length at which the messages of peers and clients that have used their share are dropped.</summary>
    public const int MaxWaiting = 4_096;

    private readonly Queue<Effect> _waiting = [];
    private int _underWrite;

    public bool IsEmpty => _waiting.Count == 0;

    public bool IsFull => _waiting.Count >= MaxWaiting;

    /// <summary>Returns true if the effect may run now; otherwise queues it for <see cref="Written"/>.</summary>
    public bool MayDo(Effect effect)
    {
        if ((_waiting.Count == 0 && effect is not Effect.Persist) || PromisesNothing(effect))
            return true;
        _waiting.Enqueue(effect);
        return false;
    }

    /// <summary>
    /// Whether the effect may overtake an fsync. Certificates contain only shares that their signers have persisted, including this
    /// replica's (<see cref="Effect.Echo"/>). The only signed dissemination message is the compact proposal.
    /// </summary>
    private static bool PromisesNothing(Effect effect) =>
        effect is Effect.CombineVotes or Effect.CombineComplaints or Effect.Broadcast { Message: NextView }
            or Effect.Disseminate { Message: not CompactProposal } or Effect.Verify or Effect.StartTimer { Timer.Kind: TimerKind.Lanes };

    /// <summary>Starts a write of all queued Persists; null if there are none or a write is in progress.</summary>
    public (SafetyRecord Record, ImmutableArray<Block> Blocks)? NextWrite()
    {
        if (_underWrite > 0 || _waiting.Count == 0)
            return null;
        _underWrite = _waiting.Count;
        var persists = _waiting.OfType<Effect.Persist>().ToList();
        var record = persists[^1].Record;
        // In the one-round protocol, also write the queued blocks that got no vote. A status names the last voted block, and after a power
        // loss the voter can forward that block only if its ancestors are durable too.
        var kept = record.LastVoted is null ? [] : _waiting.OfType<Effect.Keep>().Select(keep => keep.Block);
        return (record, [.. kept, .. persists.Select(persist => persist.Block).OfType<Block>()]);
    }

    /// <summary>Completes the write and returns the released effects in order, up to the next unwritten Persist.</summary>
    public IReadOnlyList<Effect> Written(Action<Effect>? persisted = null)
    {
        var done = new List<Effect>();
        for (; _underWrite > 0; _underWrite--)
        {
            var effect = _waiting.Dequeue();
            if (effect is Effect.Persist)
                persisted?.Invoke(effect);
            else
                done.Add(effect);
        }

        while (_waiting.TryPeek(out var next) && next is not Effect.Persist)
            done.Add(_waiting.Dequeue());
        return done;
    }
}
