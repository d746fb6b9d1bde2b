using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Distributed key generation by joint Feldman (Pedersen, Eurocrypt 1991). Every operator deals. The group polynomial is the sum of the
/// qualified dealers' polynomials, so no party knows its secret. As in Gennaro, Jarecki, Krawczyk and Rabin (J. Cryptology 2007), an
/// invalid share causes a complaint, which disqualifies the dealer unless answered. Dealers first publish hash commitments, so none can
/// adapt its polynomial to the others.
/// </summary>
/// <remarks>
/// Each step is recomputed from one operator's state and the messages; the caller saves and publishes. At most f of n operators are faulty.
/// An honest dealer thus gets at most f complaints, too few to disqualify it, and n-f dealers qualify. Equivocation is detected, so all
/// operators compute the same qualified set. They accept a result once a quorum signed it; no other result can have a quorum.
/// </remarks>
/// <param name="state">The state of an operator that has published its enrolment.</param>
/// <param name="board">The source of all operators' messages.</param>
internal sealed partial class Ceremony(CeremonyState state, ICeremonyBoard board)
{
    private readonly SortedDictionary<ReplicaId, string> _disqualified = [];
    private readonly Dictionary<CeremonyRound, SortedDictionary<ReplicaId, CeremonyMessage>> _messages = [];
    private readonly Dictionary<(CeremonyRound Round, ReplicaId From), string> _digests = [];
    private Roster? _roster;

    private ReplicaId Me => state.Replica;

    private Committee Committee => state.Terms.Committee;

    /// <summary>Computes the next step. Rechecks all messages, at a few milliseconds per dealer's share.</summary>
    /// <exception cref="ConfigurationProblemException">A message has the wrong round, sender or session.</exception>
    public CeremonyStep Advance() => Next() with
    {
        Session = _roster?.Session,
        Disqualified = [.. _disqualified.Select(dealer => new Disqualification(dealer.Key, dealer.Value))],
    };

    private CeremonyStep Next()
    {
        if (GatherRoster() is { } enrolling)
            return enrolling;

        using var polynomial = state.Polynomial();
        foreach (var replica in state.LeftOut)
            _disqualified[replica] = "left out by the operators";
        var dealers = Committee.Validators.Except(state.LeftOut).ToArray();
        if (Gather(CeremonyRound.Commit, dealers, () => Dealing.CommitTo(Roster, Me, polynomial.Commit())) is { } committing)
            return committing;
        if (Gather(CeremonyRound.Deal, dealers, () => Dealing.Deal(Roster, Me, polynomial, state.EncryptionSecret)) is { } dealing)
            return dealing;

        var good = CheckDeals(dealers);
        if (TooFew(good.Count) is { } fewDeals)
            return fewDeals;
        if (Gather(
            CeremonyRound.Complain,
            good.Keys,
            () => new CeremonyBody.Complaints([.. good.Keys.Where(dealer => !HasGoodShare(dealer, good[dealer]))])) is { } complaining)
            return complaining;

        var complaints = Complaints(good.Keys);
        var accused = complaints.Where(about => about.Value.Length <= Committee.MaxFaulty).Select(about => about.Key).ToArray();
        if (Gather(CeremonyRound.Justify, accused, Justify) is { } justifying)
            return justifying;

        Disqualify(good, complaints);
        var qualified = good.Where(dealer => !_disqualified.ContainsKey(dealer.Key)).ToImmutableSortedDictionary();
        return TooFew(qualified.Count) ?? Finish(qualified, [.. good.Keys]);

        CeremonyBody.Justification Justify() =>
            new([.. complaints[Me].Select(receiver => Dealing.Reveal(Roster, polynomial, receiver))]);
    }

    private SortedDictionary<ReplicaId, FeldmanCommitments> CheckDeals(IEnumerable<ReplicaId> dealers)
    {
        var good = new SortedDictionary<ReplicaId, FeldmanCommitments>();
        foreach (var dealer in dealers)
        {
            var (polynomial, reason) = Dealing.Check(
                Roster, dealer, BodyOf<CeremonyBody.Commitment>(dealer), BodyOf<CeremonyBody.Deal>(dealer));
            if (polynomial is null)
                _disqualified[dealer] = reason!;
            else
                good[dealer] = polynomial;
        }

        return good;
    }

    private bool HasGoodShare(ReplicaId dealer, FeldmanCommitments polynomial)
    {
        using var share = Dealing.TryOpen(Roster, dealer, polynomial, BodyOf<CeremonyBody.Deal>(dealer), Me, state.EncryptionSecret);
        return share is not null;
    }

    /// <summary>Complainers by accused dealer. Only dealers with valid deals may complain.</summary>
    private SortedDictionary<ReplicaId, ImmutableArray<ReplicaId>> Complaints(IReadOnlyCollection<ReplicaId> operators)
    {
        var about = new SortedDictionary<ReplicaId, ImmutableArray<ReplicaId>>();
        foreach (var dealer in operators)
        {
            var by = operators.Where(one => BodyOf<CeremonyBody.Complaints>(one).Against.Contains(dealer)).ToImmutableArray();
            if (by.Length > 0)
                about[dealer] = by;
        }

        return about;
    }

    /// <summary>Disqualifies dealers with more than f complaints, or without a valid answer to one.</summary>
    private void Disqualify(
        SortedDictionary<ReplicaId, FeldmanCommitments> good, SortedDictionary<ReplicaId, ImmutableArray<ReplicaId>> complaints)
    {
        foreach (var (dealer, by) in complaints)
        {
            if (by.Length > Committee.MaxFaulty)
                _disqualified[dealer] =
                    $"{by.Length} replicas complained about its shares ({string.Join(", ", by)}); "
                    + $"at most {Committee.MaxFaulty} can be faulty";
            else if (by.FirstOrDefault(receiver => !IsJustified(dealer, good[dealer], receiver), new ReplicaId(-1))
                is { Index: >= 0 } receiver)
                _disqualified[dealer] = $"it did not publish a valid share in response to the complaint of {receiver}";
        }
    }

    private bool IsJustified(ReplicaId dealer, FeldmanCommitments polynomial, ReplicaId receiver)
    {
        using var share = Revealed(dealer, polynomial, receiver);
        return share is not null;
    }

    private BlsSecretKey? Revealed(ReplicaId dealer, FeldmanCommitments polynomial, ReplicaId receiver) =>
        _messages[CeremonyRound.Justify].TryGetValue(dealer, out var message)
            ? ((CeremonyBody.Justification)message.Body).Shares.Where(share => share.Receiver == receiver).Take(1)
                .Select(share => Dealing.TryRead(Roster, polynomial, share)).FirstOrDefault()
            : null;

    private CeremonyStep Finish(ImmutableSortedDictionary<ReplicaId, FeldmanCommitments> qualified, ImmutableArray<ReplicaId> operators)
    {
        if (FeldmanCommitments.TrySum([.. qualified.Values]) is not { } dealt || GroupOf(dealt) is not { } group)
            return new CeremonyStep.Fail("the dealers' polynomials cancel each other");
        using var sum = SumOfShares(qualified);
        using var share = sum is null ? null : ShareOf(sum);
        if (share is null || !group.Verify(Roster.ParticipantOf(Me), share))
            return new CeremonyStep.Fail($"{Me} lacks a valid share from a qualified dealer, and did not take part in the complaint round");

        var result = new CeremonyResult(Roster, group);
        return PublishOwnMessage(CeremonyRound.Confirm, operators, () => result.Confirm(share, qualified.Keys))
            ?? Count(Confirmations(operators), operators, result)
            ?? result.Finish(state, share);
    }

    /// <summary>The group polynomial: the dealt sum, or the current polynomial refreshed with it.</summary>
    private FeldmanCommitments? GroupOf(FeldmanCommitments dealt) =>
        Roster.Terms.Next is { IsRefresh: true } next ? ShareRefresh.Refresh(BlsKeyText.Group(next.Terms.Commitments), dealt) : dealt;

    private BlsSecretKey? ShareOf(BlsSecretKey dealt)
    {
        if (Roster.Terms.Next is not { IsRefresh: true })
            return BlsSecretKey.TrySum([dealt]);
        using var current = BlsSecretKey.TryRead(state.CurrentShare);
        return current is null ? null : ShareRefresh.Refresh(current, Roster.ParticipantOf(Me), dealt);
    }

    /// <summary>Skips unreadable confirmations, because the last round needs only a quorum.</summary>
    private SortedDictionary<ReplicaId, CeremonyBody.Confirmation> Confirmations(IEnumerable<ReplicaId> operators)
    {
        var confirmations = new SortedDictionary<ReplicaId, CeremonyBody.Confirmation>();
        foreach (var replica in operators)
        {
            try
            {
                if (ReadChecked(CeremonyRound.Confirm, replica) is { } message)
                    confirmations[replica] = (CeremonyBody.Confirmation)message.Body;
            }
            catch (ConfigurationProblemException) when (replica != Me)
            {
            }
        }

        return confirmations;
    }

    /// <summary>
    /// Returns null once a quorum has confirmed this result. Any two quorums share an honest operator, which confirms only once.
    /// </summary>
    private CeremonyStep? Count(
        SortedDictionary<ReplicaId, CeremonyBody.Confirmation> confirmations, ImmutableArray<ReplicaId> operators, CeremonyResult result)
    {
        var others = confirmations.Where(confirmation => !result.IsConfirmedBy(confirmation.Key, confirmation.Value))
            .Select(confirmation => confirmation.Key)
            .ToArray();
        if (confirmations.Count - others.Length >= Committee.Quorum)
            return null;
        return operators.Length - others.Length >= Committee.Quorum
            ? new CeremonyStep.Wait(CeremonyRound.Confirm, [.. operators.Except(confirmations.Keys)])
            : new CeremonyStep.Fail(
                $"{string.Join(", ", others)} did not confirm the same keys, so there is no quorum of {Committee.Quorum}");
    }

    private BlsSecretKey? SumOfShares(ImmutableSortedDictionary<ReplicaId, FeldmanCommitments> qualified)
    {
        var shares = qualified.Select(dealer =>
            Dealing.TryOpen(Roster, dealer.Key, dealer.Value, BodyOf<CeremonyBody.Deal>(dealer.Key), Me, state.EncryptionSecret)
            ?? Revealed(dealer.Key, dealer.Value, Me)).ToArray();
        var sum = shares.Contains(null) ? null : BlsSecretKey.TrySum(shares!);
        foreach (var share in shares)
            share?.Dispose();
        return sum;
    }

    private CeremonyStep.Fail? TooFew(int dealers) => dealers >= Committee.Quorum
        ? null
        : new CeremonyStep.Fail(
            $"{dealers} of {Committee.Size} dealers are left and {Committee.Quorum} are needed; "
            + $"{string.Join("; ", _disqualified.Select(dealer => $"{dealer.Key}: {dealer.Value}"))}");
}
