using HotStuff.Consensus;

namespace HotStuff.Crypto;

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

    /// <summary>The height of its last committed block.</summary>
    public Height Committed { get; init; }

    /// <summary>The validators in the epoch file that its member has given it, if any. The earlier ones may have left.</summary>
    public Committee? Expected { get; init; }

    /// <summary>The validators whose word on the end of the latest known epoch counts.</summary>
    public IEnumerable<Committee> Trusted =>
        Expected?.Epoch > Known.Latest.Epoch ? [Known.Latest.Committee, Expected] : [Known.Latest.Committee];

    private bool HasTakenPart => HasVoted || Committed > (Known.End?.Statement.Height.Next ?? Height.Genesis);

    /// <summary>Whether to accept a signed end of the latest known epoch, whose closing block this node has not committed.</summary>
    /// <remarks>One member may start a salvage that the others cancel, so a node leaves a running epoch only for a quorum.</remarks>
    public bool Follows(Handover end, IReadOnlyCollection<ReplicaId> witnesses)
    {
        var isSalvage = EpochChange.SalvageOf(end.Change) is not null;
        return (!isSalvage && (HasVoted || Known.Latest.FindNode(Self) is null))
            || Trusted.Any(committee => witnesses.Count(committee.Contains) >= Needed(committee));

        int Needed(Committee committee) => isSalvage && HasTakenPart ? committee.Quorum
            : isSalvage ? Math.Clamp(committee.Validators.Count(peer => peer != Self), committee.OneHonest, committee.MinWitnesses)
            : committee.OneHonest;
    }

    /// <summary>Whether a signed end that differs from a known one shows that the chain has given up this node's history.</summary>
    /// <remarks>Validators that joined after that epoch took no part in it, and could only repeat what they were told.</remarks>
    public bool StopsFor(Handover second, IReadOnlyCollection<ReplicaId> witnesses) =>
        witnesses.Where(Known.Latest.Committee.Contains).Count(Known.Find(second.End.Epoch)!.Committee.Contains)
        >= Known.Latest.Committee.Quorum;
}
