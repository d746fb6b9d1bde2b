using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Collects checkpoint shares. Each replica has a few slots of its own, so it can neither exhaust memory nor evict another replica's
/// shares. Shares for snapshots of higher rank are evicted last.
/// </summary>
internal sealed class CheckpointShares(int quorum)
{
    public const int HeightsPerSigner = 4;

    private readonly Dictionary<ReplicaId, SortedList<Height, CheckpointShare>> _bySigner = [];

    /// <summary>Keeps a signer's first verified share for each height.</summary>
    public void Add(CheckpointShare share)
    {
        if (!_bySigner.TryGetValue(share.Share.Signer, out var signed))
            _bySigner.Add(share.Share.Signer, signed = []);
        if (!signed.TryAdd(share.Statement.Height, share) || signed.Count <= HeightsPerSigner)
            return;
        signed.Remove(SnapshotRank.MinOf(signed.Values, kept => kept.Statement.Block).Statement.Height);
    }

    public (CheckpointStatement Statement, ImmutableArray<SignatureShare> Shares)? QuorumAt(Height height)
    {
        foreach (var alike in ByStatement(height))
        {
            ImmutableArray<SignatureShare> shares = [.. alike.Select(share => share.Share)];
            if (shares.Length >= quorum)
                return (alike.Key, shares);
        }

        return null;
    }

    /// <summary>The replicas that signed a different statement for the same height.</summary>
    public IReadOnlyList<ReplicaId> Differing(CheckpointStatement own) =>
    [
        .. _bySigner.Where(signed => signed.Value.TryGetValue(own.Height, out var share) && share.Statement != own)
            .Select(signed => signed.Key).Order(),
    ];

    /// <summary>Whether a quorum can still agree at this height.</summary>
    public bool MayAgree(Height height, int replicas)
    {
        var groups = ByStatement(height).Select(alike => alike.Count()).ToList();
        return groups.Count == 0 || groups.Max() + replicas - groups.Sum() >= quorum;
    }

    /// <summary>Removes invalid shares.</summary>
    public void Remove(Height height, IEnumerable<ReplicaId> signers)
    {
        foreach (var signer in signers)
            _bySigner[signer].Remove(height);
    }

    /// <summary>Removes all shares up to and including a height.</summary>
    public void Prune(Height height)
    {
        foreach (var signed in _bySigner.Values)
        {
            while (signed.Count > 0 && signed.Keys[0] <= height)
                signed.RemoveAt(0);
        }
    }

    private IEnumerable<IGrouping<CheckpointStatement, CheckpointShare>> ByStatement(Height height) =>
        _bySigner.Values.Select(signed => signed.GetValueOrDefault(height)).OfType<CheckpointShare>().GroupBy(share => share.Statement);
}
