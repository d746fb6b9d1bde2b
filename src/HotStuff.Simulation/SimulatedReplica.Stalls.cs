namespace HotStuff.Simulation;

/// <content>The two queues of a node: verified messages wait in its mailbox, and effects wait for its disk.</content>
internal sealed partial class SimulatedReplica
{
    /// <summary>Handles a verified message after its wait in the mailbox, unless the epoch has changed meanwhile.</summary>
    private void Enqueue(ReplicaEvent verified)
    {
        if (Stall is not { } stall)
        {
            Advance(verified);
            return;
        }

        ScheduleUnlessCrashed(stall.Mailbox(), () =>
        {
            if (verified.InEpoch is { } epoch && epoch != Replica.Epoch)
                Count(Refusal.WrongEpoch);
            else
                Advance(verified);
        });
    }

    private bool WaitsForDisk(Effect effect) => (Stall is not null || !_group.IsEmpty) && !_group.MayDo(effect);

    /// <summary>
    /// Starts the next group commit. The write becomes durable halfway through its duration, before the replica learns of it, so a crash
    /// may or may not lose it.
    /// </summary>
    private void StartWrite()
    {
        if (_group.NextWrite() is null)
            return;
        var duration = Stall?.Flush() ?? TimeSpan.Zero;
        ScheduleUnlessCrashed(duration / 2, () => _isWriteDurable = true);
        ScheduleUnlessCrashed(duration, () =>
        {
            if (FinishWrite().All(Do))
                Continue();
        });
    }

    /// <summary>Returns the effects that waited for the write.</summary>
    private IReadOnlyList<Effect> FinishWrite()
    {
        _isWriteDurable = false;
        return _group.Written(Perform);
    }

    private void DropQueues()
    {
        if (_isWriteDurable)
            FinishWrite();
        _group = new GroupCommit();
    }

    private void ScheduleUnlessCrashed(TimeSpan after, Action action)
    {
        var life = _group;
        _cluster.Schedule(after, () =>
        {
            if (life == _group)
                action();
        });
    }
}
