using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Everything that waits to be ordered: admits commands, gets them to the leaders, and selects those of a block.</summary>
internal sealed class CommandPool(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    Mempool mempool,
    Leadership leadership,
    Forwarding forwarding,
    Outbox outbox)
{
    public Mempool Mempool => mempool;

    public PendingChange Change { get; } =
        new(setup, tree, leadership, forwarding, new ChangeTrial(setup, safety, pacemaker, tree, mempool), outbox);

    /// <summary>Null without dissemination.</summary>
    public Disseminator? Lanes => forwarding.Lanes;

    /// <summary>Whether the last <see cref="Pick"/> left out a batch that is still in flight to the other replicas.</summary>
    public bool AwaitsLanes { get; private set; }

    /// <summary>Number of blocks that this replica has proposed, by which the mempool rotates its queues.</summary>
    public long Proposals { get; private set; }

    /// <summary>Whether anything waits that this epoch can still order.</summary>
    public bool HasWork => !tree.IsEpochClosed && (!mempool.IsEmpty || Change.IsPending);

    public void Watch(SendQueues queues) => forwarding.Queues = queues;

    public Disseminator Disseminate(LaneContext context, long firstNumber) =>
        forwarding.Lanes = new Disseminator(context, setup.Options, mempool, firstNumber);

    /// <summary>Admits the peers' batches that the lanes have brought along from the previous epoch.</summary>
    public void Start()
    {
        foreach (var arrived in Lanes?.OfPeers() ?? [])
            OnCommands(arrived);
    }

    public void OnCommands(ReplicaEvent.CommandsArrived arrived)
    {
        mempool.Now = Lanes?.Now ?? default;
        var added = ImmutableArray.CreateBuilder<CommandBatch>();
        var refused = ImmutableArray.CreateBuilder<CommandBatch>();
        foreach (var batch in arrived.Batches)
        {
            var isNew = !arrived.IsForwarded && !mempool.IsOwn(batch.Key);
            if (!Take(batch, arrived))
            {
                refused.Add(batch);
            }
            // Forward only a batch that is new, so that a client that repeats or re-signs a batch causes no traffic.
            else if (isNew && mempool.FindOwn(batch.Key) is { } waiting)
            {
                added.Add(waiting.Batch);
                Lanes?.Offer(waiting, arrived.IsRetry);
            }
        }

        if (refused.Count > 0)
        {
            outbox.Refuse(Refusal.OverBound, setup.Self, pacemaker.View);
            if (!arrived.IsForwarded)
                outbox.Add(new Effect.RefuseCommands(refused.ToImmutable()));
        }

        if (added.Count > 0 && leadership.NextProposer != setup.Self)
            forwarding.Forward(leadership.NextProposer, added.ToImmutable());
        // Start the forwarding timer, unless the commands came from an unnamed peer. Those were broadcast, so the leaders have them.
        if (!mempool.IsEmpty && (!arrived.IsForwarded || arrived.ForwardedBy is not null))
            forwarding.EnsureTimer();
    }

    public ImmutableArray<CommandBatch> Pick(Block parent)
    {
        AwaitsLanes = false;
        if (tree.IsClosed(parent))
            return [];
        if (Change.Due is { } change)
            return [change];
        DropExpired(parent.Height.Next);
        return mempool.IsEmpty
            ? []
            : mempool.Pick(tree.BatchesUpTo(parent), setup.Options.OwnBlockCommands, setup.Options.OwnBlockBytes, Proposals, Admission());
    }

    public void NoteProposed() => Proposals++;

    public void OnCommitted(Block block)
    {
        mempool.Remove(block);
        forwarding.NoteCommitted(block);
        Lanes?.OnCommitted(block);
    }

    /// <summary>Pending commands may be in the snapshot and never be ordered again. Clients without a response retry.</summary>
    public void OnSnapshot()
    {
        if (mempool.Clear() is { IsEmpty: false } waiting)
            outbox.Add(new Effect.RefuseCommands(waiting));
        Lanes?.OnSnapshot();
    }

    /// <summary>
    /// Drops the batches that the next leader drops. If other replicas kept waiting for them, a client could make honest leaders time out.
    /// </summary>
    public void DropExpired()
    {
        if (mempool.IsEmpty)
            return;
        DropExpired((leadership.CurrentBlock ?? tree.Find(safety.HighQc.Block) ?? tree.Root).Height.Next);
    }

    /// <summary>Sends the next leader the commands that a block has left out.</summary>
    public void ForwardMissed(Block block) => forwarding.ForwardMissed(setup.Leaders.LeaderAfter(block), block, Proposals);

    /// <summary>Sends the pending commands to the next proposer, because a peer that may have had them has disconnected.</summary>
    public void Reroute()
    {
        if (!setup.IsValidator)
            return;
        var next = leadership.NextProposer;
        if (!mempool.IsEmpty && next != setup.Self && !leadership.IsDisconnected(next) && tree.Find(safety.HighQc.Block) is { } tip)
            forwarding.ForwardWaiting(next, tip, Proposals);
    }

    public void OnForwardTimer()
    {
        forwarding.NoteTimerExpired();
        Change.Forward();
        forwarding.ForwardOverdue(leadership.NextProposer, safety.HighQc.Block, Proposals);
    }

    private bool Take(CommandBatch batch, ReplicaEvent.CommandsArrived arrived)
    {
        // A replica that is not a validator takes no commands: it sees no commits, and would forward them forever.
        if (!FitsBlock(batch) || !setup.IsValidator)
            return false;
        return EpochChange.IsChange(batch) ? Change.Take(batch, arrived.IsForwarded, arrived.ForwardedBy) : AddToMempool(batch, arrived);
    }

    // Rejects the batches of a peer that is no longer a validator, since it has no share of the mempool or of blocks.
    private bool AddToMempool(CommandBatch batch, ReplicaEvent.CommandsArrived arrived) => arrived.ForwardedBy is { } peer
        ? setup.Committee.Contains(peer) && mempool.Add(batch, peer)
        : mempool.Add(batch, own: !arrived.IsForwarded);

    // A batch that fits into no block is rejected, because it would stay pending and keep the cluster from going idle.
    private bool FitsBlock(CommandBatch batch) =>
        batch.Count <= setup.Options.Limits.MaxBlockCommands
        && batch.Encoded.Length <= setup.Options.Limits.MaxBlockBytes
        && !HasOversizedCommand(batch);

    // A command that was accepted under another epoch's limits may be too long for this epoch.
    private bool HasOversizedCommand(CommandBatch batch)
    {
        var allowed = setup.Options.Limits.MaxCommandBytes;
        if (batch.Encoded.Length <= allowed)
            return false;
        foreach (var command in batch)
        {
            if (command.Length > allowed)
                return true;
        }

        return false;
    }

    private Func<WaitingBatch, CommandBatch?>? Admission() => Lanes?.Router.Admission() is not { } admit ? null : waiting =>
    {
        var admitted = admit(waiting);
        AwaitsLanes |= admitted is null;
        return admitted;
    };

    private void DropExpired(Height next)
    {
        if (mempool.TakeExpired(next) is { IsEmpty: false } own)
            outbox.Add(new Effect.RefuseCommands(own));
        Lanes?.Expire(next);
    }
}
