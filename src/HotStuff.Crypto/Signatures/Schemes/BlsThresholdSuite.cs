using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// BLS12-381 threshold signatures: 48 bytes and one group key at any committee size. The dealer is trusted to erase the group secret. The
/// dealer's commitments show that all shares belong to one group with threshold n-f.
/// </summary>
internal sealed class BlsThresholdSuite : ISignatureSuite
{
    public string Name => BlsThresholdScheme.SchemeName;

    public string ShareKeyForm => $"a point of G2, {2 * BlsPublicKey.Size} hexadecimal digits";

    public bool HasCommitments => true;

    public bool IsShareKey(string key) => BlsKeyText.TryRead(key) is not null;

    public string? CommitmentProblem(int quorum, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments)
    {
        if (shareKeys.Count > ThresholdKeys.MaxParticipants)
            return $"for {shareKeys.Count} validators; {Name} supports up to {ThresholdKeys.MaxParticipants}";
        if (commitments.Count != quorum)
            return $"{commitments.Count}; {quorum} are needed for the threshold of {shareKeys.Count} validators";
        var points = commitments.Select(BlsKeyText.TryRead).ToList();
        if (points.FindIndex(point => point is null) is var bad and >= 0)
            return $"invalid: position {bad} is not a point of G2";
        var feldman = new FeldmanCommitments(points!);
        for (var i = 0; i < shareKeys.Count; i++)
        {
            if (!feldman.Verify(i + 1, BlsKeyText.Read(shareKeys[i])))
                return $"inconsistent with the share key of validator {i}";
        }

        return null;
    }

    public QuorumKeys GenerateKeys(int replicas, int quorum, Func<int, byte[]> random)
    {
        using var source = new BlsKeyText.Source(random);
        using var deal = ThresholdDealer.Deal(quorum, replicas, source);
        return new QuorumKeys(
            [.. deal.Shares.Select(BlsKeyText.SecretOf)],
            [.. deal.Shares.Select(ShareKeyOf)],
            [.. deal.Commitments.Coefficients.Select(BlsKeyText.Of)]);
    }

    public IShareSigner? ImportShare(ReadOnlySpan<byte> secret) =>
        BlsSecretKey.TryRead(secret) is { } key ? new BlsShareSigner(key, ShareKeyOf, BlsThresholdScheme.Hashes.Of) : null;

    public IQuorumScheme CreateScheme(
        Committee committee, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments, ShareCache? known = null) =>
        new BlsThresholdScheme(committee, new ThresholdKeys(BlsKeyText.Group(commitments), shareKeys.Count));

    private static string ShareKeyOf(BlsSecretKey share) => BlsKeyText.Of(share.ToPublicKey());
}
