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
    public bool Confirm(EpochConfiguration ended, Handover handover, EpochChain? ahead)
    {
        var (committee, end) = (ended.Committee, handover.End.Statement);
        if (EpochChange.SalvageOf(handover.Change) is null)
            return restored != ended.Epoch || CountIn(committee, end) >= committee.Quorum;
        // A node that joined later, or has slept through the replacement of its peers, may be unable to ask that epoch's validators.
        return CountIn(committee, end) >= committee.OneHonest || ended.FindNode(self) is null
            || (ahead?.History.EndOf(ended.Epoch) == end && !committee.Members.All(ahead.Latest.Committee.Contains));
    }

    /// <summary>Whether f+1 validators have left the known history with a restore that is later than any salvage in it.</summary>
    public bool Overrule(EpochChain known, Handover second) =>
        EpochChange.SalvageOf(second.Change) is { View: var view }
        && !known.All.Any(epoch => epoch.Epoch > second.End.Epoch && epoch.Salvage?.View >= view)
        && CountIn(known.Latest.Committee, second.End.Statement) >= known.Latest.Committee.OneHonest;

    private int CountIn(Committee committee, EndStatement end) => committee.Members.Count(member => Has(member, end));
}
