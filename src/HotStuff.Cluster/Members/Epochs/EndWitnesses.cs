using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Counts the validators that have moved on with each end of an epoch. Owners who restore or rehearse sign a second end, so a certificate
/// alone does not show which one the chain took (docs/internals/recovery-and-epochs.md, "Two ends of one epoch").
/// </summary>
/// <param name="self">This node.</param>
/// <param name="restored">The epoch in which its owner has restored it, if any.</param>
internal sealed class EndWitnesses(ReplicaId self, Epoch? restored)
{
    // The last end that each peer has sent on its own connection, and that this node had not accepted.
    private readonly Dictionary<ReplicaId, EndStatement> _sent = [];

    public bool Has(ReplicaId peer, EndStatement end) => _sent.GetValueOrDefault(peer) == end;

    public void Note(ReplicaId peer, EndStatement end) => _sent[peer] = end;

    /// <summary>Whether to accept a signed end of the latest known epoch, whose closing block this node has not committed.</summary>
    /// <param name="ended">That epoch.</param>
    /// <param name="handover">Its end.</param>
    /// <param name="ahead">What the peers' client ports have proven, if anything.</param>
    /// <param name="hasVoted">A node that has not voted in its epoch may have an empty disk, and know nothing of a restore.</param>
    public bool Confirm(EpochConfiguration ended, Handover handover, EpochChain? ahead, bool hasVoted)
    {
        var (committee, end, isSalvage) = (ended.Committee, handover.End.Statement, EpochChange.SalvageOf(handover.Change) is not null);
        if (!isSalvage && restored == ended.Epoch)
            return CountIn(committee, end) >= committee.Quorum;
        if (!isSalvage && (hasVoted || ended.FindNode(self) is null))
            return true;
        // The witnesses may have left or moved since. A rehearsed salvage may list such changes itself, so those do not count.
        return CountIn(committee, end) >= committee.OneHonest || (ahead?.History.EndOf(ended.Epoch) == end
            && !(isSalvage ? ahead.Find(ended.Epoch.Next)! : ended).Validators.All(ahead.Latest.Validators.Contains));
    }

    /// <summary>Whether f+1 validators have left the known history with a restore that is later than any salvage in it.</summary>
    /// <remarks>Those that joined after its epoch took no part in it, and could only repeat what they were told.</remarks>
    public bool Overrule(EpochChain known, Handover second) =>
        EpochChange.SalvageOf(second.Change) is { View: var view }
        && !known.All.Any(epoch => epoch.Epoch > second.End.Epoch && epoch.Salvage?.View >= view)
        && known.Latest.Committee.Members.Intersect(known.Find(second.End.Epoch)!.Committee.Members)
            .Count(member => Has(member, second.End.Statement)) >= known.Latest.Committee.OneHonest;

    private int CountIn(Committee committee, EndStatement end) => committee.Members.Count(member => Has(member, end));
}
