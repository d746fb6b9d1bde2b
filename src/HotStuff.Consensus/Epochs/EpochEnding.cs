namespace HotStuff.Consensus;

/// <summary>Signs and collects the shares that end an epoch (docs/internals/recovery-and-epochs.md, "Epochs").</summary>
internal sealed class EpochEnding(
    ProtocolSetup setup,
    SafetyRules safety,
    BlockTree tree,
    Mempool mempool,
    MissingBlocks missing,
    Recovery recovery,
    Outbox outbox)
{
    private readonly ShareCollector<EndStatement> _ends = new(setup.Committee.Quorum, 1, _ => new Step(View.Genesis, Phase.Generic));

    // End statement signed by at least f+1 replicas.
    private EndStatement? _executedByPeers;

    private EndCertificate? _endCertificate;

    public Retries Retries { get; } = new(setup.Options.Pacemaker);

    public int Count => _ends.Count;

    public bool IsCertified => _endCertificate is not null;

    /// <summary>Whether the epoch has ended; further events are ignored.</summary>
    public bool IsOver { get; private set; }

    public BlockId? MissingClosingBlock =>
        _executedByPeers is { } end && end.Height > tree.Root.Height && tree.Find(end.Closing) is null ? end.Closing : null;

    public bool IsExecutedByPeers(Block block) => _executedByPeers?.Closing == block.Id;

    /// <summary>Whether the replica may continue from a fetched snapshot, by what it knows now.</summary>
    public bool Admits(ReplicaEvent.CheckpointFetched fetched) =>
        fetched.Root.Value.Epoch == setup.Committee.Epoch && LeadsToEnd(fetched.Head);

    // False for a fetch that began before the end was known.
    public bool LeadsToEnd(BlockId? head) => head is null || _endCertificate is null || head == _endCertificate.Statement.Closing;

    /// <summary>Throws if a fetched ancestor of the closing block does not extend the last committed block.</summary>
    public void RequireSameBranch(Block fetched)
    {
        if (fetched.Height == tree.Root.Height.Next && fetched.Parent != tree.Root.Id && IsCertified && MissingClosingBlock is not null)
            throw new AbandonedStateException(tree.Root.Height, setup.Committee.Epoch);
    }

    /// <summary>Broadcasts the end share until the next epoch begins.</summary>
    public void BroadcastShare()
    {
        if (!setup.IsValidator || EpochChange.In(tree.Root) is not { } change)
            return;
        // The share promises that this replica has the state, so earlier writes must be durable.
        outbox.Persist();
        var share = safety.SignEnd(EndStatement.Of(setup.Committee.Chain, tree.Root, change));
        // The signature is missing if a signer process has refused it, which may last until an operator resets the signer's record.
        var isSigned = share.Share.Signature != Signature.None;
        if (isSigned)
            outbox.Add(new Effect.Broadcast(share));
        outbox.StartTimer(TimerKind.End, Retries.Next(setup.Committee.Size - 1));
        if (isSigned)
            OnShare(share);
    }

    /// <summary>Counts a share. Returns the closing block if it can be committed.</summary>
    public Block? OnShare(EndShare share)
    {
        var statement = share.Statement;
        var collected = _ends.Add(statement, share.Share);
        if (collected == Collected.Quorum)
            outbox.Add(new Effect.CombineEnds(statement, _ends.SharesOf(statement)));
        else if (collected == Collected.Equivocation)
            outbox.Refuse(Refusal.Equivocation, share.From, View.Genesis);
        // One of f+1 signers is honest and has executed the closing block, so this replica may commit that block too.
        return _endCertificate is null && _ends.CountOf(statement) >= setup.Committee.OneHonest ? FindOrFetch(statement) : null;
    }

    public void OnRefused(ReplicaEvent.EndsRefused refused)
    {
        foreach (var signer in refused.Signers)
            outbox.Refuse(Refusal.BadSignature, signer, View.Genesis);
        if (_ends.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            outbox.Add(new Effect.CombineEnds(refused.Statement, _ends.SharesOf(refused.Statement)));
    }

    /// <summary>Learns the certified end. Returns the closing block if it can be committed.</summary>
    public Block? OnCertificate(EndCertificate certificate)
    {
        // Retired keys can sign a second end.
        if (_endCertificate is not null)
            return null;
        _endCertificate = certificate;
        if (certificate.Statement.Height <= tree.Root.Height && certificate.Statement.Closing != tree.Root.Id)
            throw new AbandonedStateException(tree.Root.Height, setup.Committee.Epoch);
        return FindOrFetch(certificate.Statement);
    }

    /// <summary>Ends the epoch once the end certificate's block is committed.</summary>
    public bool TryEnd()
    {
        if (_endCertificate is not { } certificate || certificate.Statement.Closing != tree.Root.Id)
            return false;
        IsOver = true;
        var waiting = mempool.Clear();
        outbox.Add(new Effect.BeginEpoch(certificate, tree.Root, waiting, setup.IsValidator && !recovery.IsRunning));
        return true;
    }

    private Block? FindOrFetch(EndStatement end)
    {
        _executedByPeers = end;
        if (MissingClosingBlock is not null)
            missing.EnsureFetchTimer();
        return tree.Find(end.Closing);
    }
}
