using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Epoch changes and end certificates.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>Creates a verifier for one epoch.</summary>
    /// <param name="configuration">The epoch.</param>
    /// <param name="before">End certificate of the previous epoch; null for epoch 0.</param>
    /// <param name="shares">Cache of verified shares; null creates one.</param>
    /// <param name="clients">Verifies client signatures; null for unsigned commands.</param>
    /// <param name="latestVersion">Highest supported state machine version. Epoch changes to a higher version are rejected.</param>
    /// <param name="machine">Epoch changes that name another state machine are rejected.</param>
    /// <param name="earlier">The earlier epochs, whose sessions' batches stay valid.</param>
    /// <exception cref="ArgumentException">The certificate does not end the previous epoch.</exception>
    public static MessageVerifier Create(
        EpochConfiguration configuration,
        EndCertificate? before,
        ShareCache? shares = null,
        IClientKeys? clients = null,
        int latestVersion = int.MaxValue,
        string? machine = null,
        IEnumerable<EpochConfiguration>? earlier = null)
    {
        if ((before?.Epoch.Next ?? Epoch.Genesis) != configuration.Epoch)
            throw new ArgumentException($"{before?.ToString() ?? "nothing"} comes before {configuration.Epoch}", nameof(before));
        return new MessageVerifier(
            configuration.Committee,
            configuration.CreateScheme(shares ?? new ShareCache()),
            configuration.Identities,
            clients,
            before?.Opening,
            new ApprovedChanges(configuration, latestVersion, machine))
        {
            SessionMarks =
            [
                .. Enumerable.Range(0, (int)Math.Min(configuration.Limits.History, configuration.Epoch.Number))
                    .Select(counted => (UInt128)counted),
                .. (earlier ?? []).Append(configuration).Select(epoch => (UInt128)epoch.Limits.SessionMark),
            ],
        };
    }

    /// <summary>Verifies that a replica executed the closing block.</summary>
    public Verification<EndShare> Verify(Unverified<EndShare> share) => new(share.Value, Check(share.Value));

    /// <summary>Verifies an epoch's handover, regardless of its sender.</summary>
    public Verification<EpochEnd> Verify(Unverified<EpochEnd> end) => new(end.Value, Check(end.Value.Handover));

    /// <summary>Verifies an end certificate.</summary>
    public Verification<EndCertificate> Verify(Unverified<EndCertificate> certificate) => new(certificate.Value, Check(certificate.Value));

    /// <summary>Verifies an end share fully, for a reader that has no connection to authenticate its signer.</summary>
    public bool Proves(EndShare share) => Check(share) is null && _scheme.ProvesShare(_committee.Scope.End(share.Statement), share.Share);

    /// <summary>Combines end shares from at least a quorum of distinct signers.</summary>
    public Combination<EndCertificate> Combine(EndStatement statement, IReadOnlyList<SignatureShare> shares) =>
        Combine(_committee.Scope.End(statement), shares, signature => new EndCertificate(statement, signature));

    private Refusal? CheckChange(CommandBatch change) => EpochChange.NextOf(change) != _committee.Epoch.Next ? Refusal.WrongEpoch
        : _changes?.IsApproved(change) == true ? null
        : Refusal.UnapprovedChange;

    private Refusal? Check(EndShare share) =>
        CheckNumbers(share.Statement.Epoch, share.Statement.Height)
        ?? (!_committee.Contains(share.Share.Signer) ? Refusal.UnknownReplica
            : _scheme.VerifyShare(_committee.Scope.End(share.Statement), share.Share) ? null
            : Refusal.BadSignature);

    private Refusal? Check(Handover handover) => !handover.IsWhole ? Refusal.Malformed : Check(handover.End);

    private Refusal? Check(EndCertificate certificate) =>
        CheckNumbers(certificate.Statement.Epoch, certificate.Statement.Height)
        ?? (IsCertified(_committee.Scope.End(certificate.Statement), certificate.Signature) ? null : Refusal.BadCertificate);
}
