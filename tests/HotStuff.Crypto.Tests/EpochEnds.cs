using HotStuff.Consensus;

namespace HotStuff.Crypto.Tests;

/// <summary>Ends epochs without running them.</summary>
internal static class EpochEnds
{
    public static EpochChain EndAt(this EpochChain chain, Block closing, NextEpoch next, IEnumerable<ReplicaSigner> signers)
    {
        var (id, change) = (chain.Latest.ChainId, next.ToChange(chain.Latest.Limits));
        var end = EndStatement.Of(id, closing, change);
        var shares = signers.Select(signer => new SignatureShare(signer.Replica, signer.SignShare(SignedBytes.End(id, end))));
        return chain.Follow(new Handover(chain.History.Latest.Combine(end, [.. shares]).Certificate!.Value, change))!;
    }

    /// <summary>Drafts an epoch in which the first validators have new keys.</summary>
    public static NextEpoch Renewing(this EpochChain chain, int count) => NextEpoch.Draft(chain.Latest, chain.Latest.Validators.Select((old, i) =>
    {
        using var keys = ReplicaKeys.Create(chain.Latest, old.Replica).CreateSigner();
        return i < count ? old with { IdentityKey = keys.IdentityKey, ShareKey = keys.ShareKey } : old;
    }));
}
