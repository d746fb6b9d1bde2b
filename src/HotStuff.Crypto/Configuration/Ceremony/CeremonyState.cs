using System.Collections.Immutable;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// One operator's private, immutable ceremony state. It is saved (<see cref="CeremonyStateFile"/>) before each message is published, so a
/// restart never causes equivocation.
/// </summary>
internal sealed class CeremonyState
{
    internal CeremonyState(
        byte[] identitySecret,
        byte[] encryptionSecret,
        byte[] polynomial,
        ImmutableSortedSet<ReplicaId> leftOut,
        ImmutableSortedDictionary<CeremonyRound, CeremonyMessage> published,
        byte[]? currentShare = null)
    {
        IdentitySecret = identitySecret;
        EncryptionSecret = encryptionSecret;
        PolynomialBytes = polynomial;
        LeftOut = leftOut;
        Published = published;
        CurrentShare = currentShare;
    }

    /// <summary>This operator's replica.</summary>
    public ReplicaId Replica => Published[CeremonyRound.Roster].From;

    /// <summary>The terms that this operator expects.</summary>
    public CeremonyTerms Terms => Enrolment.Terms;

    /// <summary>The replica's address.</summary>
    public ReplicaAddress Address => Enrolment.Address;

    /// <summary>
    /// Replicas that the operators treat as faulty without evidence. Their messages are ignored, but they remain validators.
    /// </summary>
    public ImmutableSortedSet<ReplicaId> LeftOut { get; }

    /// <summary>This operator's messages, always including the enrolment.</summary>
    public ImmutableSortedDictionary<CeremonyRound, CeremonyMessage> Published { get; }

    internal byte[] IdentitySecret { get; }

    internal byte[] EncryptionSecret { get; }

    /// <summary>The share to refresh; null if the group key changes.</summary>
    internal byte[]? CurrentShare { get; }

    internal byte[] PolynomialBytes { get; }

    private CeremonyBody.Enrolment Enrolment => (CeremonyBody.Enrolment)Published[CeremonyRound.Roster].Body;

    /// <summary>Generates an operator's secrets and enrolment.</summary>
    /// <exception cref="ConfigurationProblemException">A term or the replica is invalid.</exception>
    public static CeremonyState New(CeremonyTerms terms, ReplicaId replica, ReplicaAddress address)
    {
        terms.Check("keygen");
        if (!terms.Committee.Contains(replica))
            throw new ConfigurationProblemException($"the replica is {replica.Index}; allowed: 0 to {terms.Replicas - 1}");

        return New(terms, replica, address, RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize), null);
    }

    /// <summary>Enrols for the next epoch's share keys. <paramref name="current"/> is null for a new replica.</summary>
    internal static CeremonyState New(EpochPlan next, ReplicaId replica, ReplicaKeys? current)
    {
        var validator = next.Find(replica);
        if (current is null && validator.IdentityKey.Length > 0)
            throw new ConfigurationProblemException($"{replica} is already a replica of this chain, and must sign with its key file");
        if (current is not null && Ed25519Keys.PublicKeyOf(current.IdentitySecret) != validator.IdentityKey)
            throw new ConfigurationProblemException($"the identity key is not that of {replica} in epoch {next.Terms.Epoch.Number}");
        if (next.IsRefresh && !IsShareOf(next, replica, current!.ShareSecret))
            throw new ConfigurationProblemException($"the share key of {replica} does not belong to the group key that is being kept");
        return New(
            CeremonyTerms.Of(next),
            replica,
            validator.Address,
            current?.IdentitySecret ?? RandomNumberGenerator.GetBytes(Ed25519Keys.SecretSize),
            next.IsRefresh ? current!.ShareSecret : null);
    }

    private static bool IsShareOf(EpochPlan next, ReplicaId replica, byte[] secret)
    {
        using var share = BlsSecretKey.TryRead(secret);
        return share is not null && BlsKeyText.Group(next.Terms.Commitments).Verify(next.Committee.PositionOf(replica) + 1, share);
    }

    /// <summary>Enrols with an existing identity key. The terms must be valid.</summary>
    internal static CeremonyState New(CeremonyTerms terms, ReplicaId replica, ReplicaAddress address, byte[] identity, byte[]? currentShare)
    {
        var encryption = RandomNumberGenerator.GetBytes(SealedShare.KeySize);
        using var polynomial = SecretPolynomial.Draw(terms.Coefficients, terms.Replicas);
        var coefficients = new byte[polynomial.Size];
        polynomial.Write(coefficients);
        var enrolment = new CeremonyBody.Enrolment(terms, address, Ed25519Keys.PublicKeyOf(identity), SealedShare.PublicKeyOf(encryption));
        var message = CeremonyMessage.Sign("", replica, [], enrolment, identity);
        return new CeremonyState(
            identity,
            encryption,
            coefficients,
            [],
            ImmutableSortedDictionary<CeremonyRound, CeremonyMessage>.Empty.Add(CeremonyRound.Roster, message),
            currentShare);
    }

    /// <summary>The state once <paramref name="message"/> is published.</summary>
    public CeremonyState With(CeremonyMessage message) =>
        new(IdentitySecret, EncryptionSecret, PolynomialBytes, LeftOut, Published.Add(message.Round, message), CurrentShare);

    /// <summary>Excludes further replicas.</summary>
    /// <exception cref="ConfigurationProblemException">
    /// A replica is unknown, no quorum would remain, or this operator has already confirmed.
    /// </exception>
    public CeremonyState Without(IEnumerable<ReplicaId> replicas)
    {
        var leftOut = LeftOut.Union(replicas);
        if (leftOut.Count > LeftOut.Count && Published.ContainsKey(CeremonyRound.Confirm))
            throw new ConfigurationProblemException($"{Replica} has already confirmed the keys, so no replica can be left out any more");
        foreach (var replica in leftOut)
        {
            if (!Terms.Committee.Contains(replica))
                throw new ConfigurationProblemException($"a replica to leave out is {replica.Index}; allowed: {Terms.Members}");
        }

        if (Terms.Replicas - leftOut.Count < Terms.Committee.Quorum)
        {
            throw new ConfigurationProblemException(
                $"without {string.Join(", ", leftOut)} there are {Terms.Replicas - leftOut.Count} of {Terms.Replicas} dealers; "
                + $"{Terms.Committee.Quorum} are needed");
        }

        return new CeremonyState(IdentitySecret, EncryptionSecret, PolynomialBytes, leftOut, Published, CurrentShare);
    }

    /// <summary>Describes the state without its secrets.</summary>
    public override string ToString() => $"ceremony of {Replica} for {Terms.Chain}";

    internal SecretPolynomial Polynomial() => SecretPolynomial.TryRead(PolynomialBytes, Terms.Coefficients, Terms.Replicas)
        ?? throw new ConfigurationProblemException($"the stored polynomial of {Replica} is invalid");
}
