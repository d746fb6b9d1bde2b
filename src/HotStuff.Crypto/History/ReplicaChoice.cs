using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>What a second end of an epoch means for a node that has followed the first.</summary>
internal enum SecondEnd
{
    /// <summary>Its senders may all be faulty.</summary>
    Unconfirmed,

    /// <summary>An honest validator is in the other history, but it may be the one that was left behind. Operators must decide.</summary>
    Disputed,

    /// <summary>The chain has given up this node's history.</summary>
    Prevails,
}

/// <summary>
/// A node's choices between histories. Members who restore sign a second end of an epoch, so a certificate alone does not show which one
/// the chain took (docs/internals/recovery-and-epochs.md, "Two ends of one epoch"). A witness of an end has sent it on its own connection.
/// </summary>
/// <param name="Self">This node.</param>
/// <param name="Known">The epochs that it has accepted.</param>
internal sealed record ReplicaChoice(ReplicaId Self, EpochChain Known)
{
    /// <summary>A node that has not voted in its epoch may have an empty disk, and know nothing of a restore.</summary>
    public bool HasVoted { get; init; }

    /// <summary>The validators in the epoch file that its member has given it, if any. The earlier ones may have left.</summary>
    public Committee? Expected { get; init; }

    /// <summary>The validators whose word on the end of the latest known epoch counts.</summary>
    public IEnumerable<Committee> Trusted =>
        Expected?.Epoch > Known.Latest.Epoch ? [Known.Latest.Committee, Expected] : [Known.Latest.Committee];

    /// <summary>
    /// The ends that a validator keeps repeating, the newest first, because a node in a lost history would never ask. That history can
    /// branch off at any end up to the last restore.
    /// </summary>
    public static IEnumerable<Handover> RemindersOf(EpochChain entered) => entered.All.Skip(1).Reverse()
        .SkipWhile(epoch => epoch.Salvage is not { IsExact: true })
        .Select(epoch => entered.HandoverOf(new Epoch(epoch.Epoch.Number - 1))!);

    /// <summary>Whether to accept a signed end of the latest known epoch, whose closing block this node has not committed.</summary>
    public bool Follows(Handover end, IReadOnlyCollection<ReplicaId> witnesses) =>
        (EpochChange.SalvageOf(end.Change) is null && (HasVoted || Known.Latest.FindNode(Self) is null))
        || Trusted.Any(committee => witnesses.Count(committee.Contains) >= committee.OneHonest);

    /// <summary>Judges a signed end that differs from a known one.</summary>
    public SecondEnd Judge(Handover second, IReadOnlyCollection<ReplicaId> witnesses)
    {
        var (ended, latest) = (second.End.Epoch, Known.Latest.Committee);
        // Those that joined after that epoch took no part in it, and could only repeat what they were told.
        var count = witnesses.Where(latest.Contains).Count(Known.Find(ended)!.Committee.Contains);
        var isRestore = EpochChange.SalvageOf(second.Change) is not null;
        // A restore replaces a history that has none. Nothing shows which of two restores came later, so that takes a quorum.
        var prevails = Known.All.Any(epoch => epoch.Epoch > ended && epoch.Salvage is not null)
            ? count >= latest.Quorum
            : isRestore && count >= latest.OneHonest;
        return prevails ? SecondEnd.Prevails : count >= latest.OneHonest ? SecondEnd.Disputed : SecondEnd.Unconfirmed;
    }
}
