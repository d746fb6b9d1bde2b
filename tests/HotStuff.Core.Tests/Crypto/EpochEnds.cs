using HotStuff.Consensus;

namespace HotStuff.Crypto.Tests;

/// <summary>Ends epochs without running them.</summary>
internal static class EpochEnds
{
    public static EpochChain EndAt(this EpochChain chain, Block closing, NextEpoch next, IEnumerable<ReplicaSigner> signers) =>
        End(chain, change => EndStatement.Of(chain.Latest.ChainId, closing, change), next, signers);

    /// <summary>Ends an epoch that has no blocks.</summary>
    public static EpochChain EndAt(this EpochChain chain, Height height, NextEpoch next, IEnumerable<ReplicaSigner> signers) =>
        End(chain, change => new EndStatement(chain.Latest.Epoch, height, default, default, change.BodyDigest), next, signers);

    /// <summary>Drafts an epoch in which the first validators have new keys.</summary>
    public static NextEpoch Renewing(this EpochChain chain, int count) => NextEpoch.Draft(chain.Latest, chain.Latest.Validators.Select((old, i) =>
    {
        using var keys = ReplicaKeys.Create(chain.Latest, old.Replica).CreateSigner();
        return i < count ? old with { IdentityKey = keys.IdentityKey, ShareKey = keys.ShareKey } : old;
    }));

    private static EpochChain End(EpochChain chain, Func<CommandBatch, EndStatement> endOf, NextEpoch next, IEnumerable<ReplicaSigner> signers)
    {
        var (id, change) = (chain.Latest.ChainId, next.ToChange(chain.Latest.Limits));
        var end = endOf(change);
        var shares = signers.Select(signer => new SignatureShare(signer.Replica, signer.SignShare(SignedBytes.End(id, end))));
        return chain.Follow(new Handover(chain.History.Latest.Combine(end, [.. shares]).Certificate!.Value, change))!;
    }
}
