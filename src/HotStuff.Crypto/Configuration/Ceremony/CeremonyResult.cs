using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The computed genesis or next epoch, and its confirmation.</summary>
internal sealed class CeremonyResult
{
    private readonly Roster _roster;
    private readonly FeldmanCommitments _group;
    private readonly Genesis? _genesis;
    private readonly NextEpoch? _next;
    private readonly string _digest;
    private readonly HashedMessage _statement;

    public CeremonyResult(Roster roster, FeldmanCommitments group)
    {
        _roster = roster;
        _group = group;
        if (roster.Terms.Next is { } plan)
            _next = EpochOf(plan);
        else
            _genesis = CreateGenesis();
        var digest = _next?.Digest ?? Digest.Of(GenesisFile.Encode(_genesis!));
        _digest = digest.ToString();

        Span<byte> buffer = stackalloc byte[64 + (2 * Digest.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/keygen/confirm/1"u8);
        writer.Digest(roster.SessionDigest);
        writer.Digest(digest);
        _statement = HashedMessage.Of(buffer[..writer.Length]);
    }

    private IEnumerable<Validator> Validators => _roster.Committee.Validators.Select(replica =>
    {
        var member = _roster.MemberOf(replica);
        return new Validator(replica, member.IdentityKey, BlsKeyText.Of(_group.ShareKey(_roster.ParticipantOf(replica))), member.Address);
    });

    private IEnumerable<string> Commitments => _group.Coefficients.Select(BlsKeyText.Of);

    public CeremonyBody.Confirmation Confirm(BlsSecretKey share, IEnumerable<ReplicaId> qualified)
    {
        var signature = new byte[BlsSignature.CompressedSize];
        share.Sign(_statement, signature);
        return new CeremonyBody.Confirmation(_digest, [.. qualified], Convert.ToHexStringLower(signature));
    }

    /// <summary>Whether the replica computed the same result and holds its key share.</summary>
    public bool IsConfirmedBy(ReplicaId replica, CeremonyBody.Confirmation confirmation) =>
        confirmation.Genesis == _digest
        && Hexadecimal.TryRead(confirmation.Share, BlsSignature.CompressedSize) is { } signature
        && _group.ShareKey(_roster.ParticipantOf(replica)).Verify(_statement, signature);

    public CeremonyStep Finish(CeremonyState state, BlsSecretKey share)
    {
        var keys = new ReplicaKeys(
            _next?.Configuration.ChainId ?? _genesis!.ChainId,
            SignatureSuites.Get(CeremonyTerms.Signatures),
            state.Replica,
            state.IdentitySecret,
            BlsKeyText.SecretOf(share));
        return _next is null ? new CeremonyStep.Finish(_genesis!, keys) : new CeremonyStep.FinishEpoch(_next, keys);
    }

    private Genesis CreateGenesis()
    {
        var terms = _roster.Terms;
        var first = new EpochTerms(
            terms.Chain, terms.Protocol, terms.Leaders, CeremonyTerms.Signatures, terms.Limits, [.. Validators], [.. Commitments]);
        return new Genesis("genesis", first with { StateMachineVersion = terms.FirstVersion });
    }

    private NextEpoch EpochOf(EpochPlan plan) =>
        new(
            EpochConfiguration.Create("the next epoch", plan.Terms with { Validators = [.. Validators], Commitments = [.. Commitments] }),
            []);
}
