using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Cluster.Tests.DraftingChain;

namespace HotStuff.Cluster.Tests;

/// <summary>Which draft is pending, while r3 drafts, replays and withdraws as it likes.</summary>
public sealed class PendingDraftTests
{
    private static readonly TimeSpan Lifetime = PendingDraft.Lifetime;

    private readonly PendingDraft _pending = new(Current);
    private readonly NextEpoch _first = Replacement();
    private readonly NextEpoch _second = Replacement();

    [Fact]
    public void One_approval_neither_makes_a_draft_pending_nor_displaces_another()
    {
        Assert.NotNull(_pending.Offer(Approved(_first, 3), default));
        Assert.Null(_pending.Next);

        Assert.Null(_pending.Offer(Approved(_second, 0, 1), default));
        _pending.Offer(Approved(Replacement(), 3), default);

        Assert.Same(_second.Configuration, _pending.Next);
    }

    [Theory]
    [InlineData(new[] { 0, 3 })]
    [InlineData(new[] { 0, 1, 2 })]
    public void A_replay_does_not_displace_a_newer_draft(int[] approvers)
    {
        _pending.Offer(Approved(_first, approvers), default);
        _pending.Offer(Approved(_second, approvers), default);

        Assert.StartsWith("another change is pending", _pending.Offer(Approved(_first, approvers), default), StringComparison.Ordinal);
        Assert.Same(_second.Configuration, _pending.Next);
    }

    [Fact]
    public void A_replay_neither_prolongs_nor_revives_a_draft_but_a_new_approval_does()
    {
        var draft = Approved(_first, 0, 3);
        _pending.Offer(draft, default);
        Assert.Null(_pending.Offer(draft, Lifetime / 2));

        _pending.Expire(Lifetime);

        Assert.Null(_pending.Next);
        Assert.StartsWith("the change expired", _pending.Offer(draft, Lifetime), StringComparison.Ordinal);
        Assert.Null(_pending.Offer(Approved(draft, 1), Lifetime));
    }

    [Fact]
    public void A_draft_with_all_approvals_expires_too_and_can_be_submitted_again()
    {
        _pending.Offer(Approved(_first, 0, 1, 2), default);
        _pending.Expire(Lifetime);
        Assert.Null(_pending.Next);

        Assert.Null(_pending.Offer(Approved(_first, 0, 1, 2), Lifetime));
    }

    [Fact]
    public void More_than_f_validators_withdraw_a_draft_permanently()
    {
        _pending.Offer(Approved(_first, 0, 3), default);
        Withdraw(3);
        Assert.StartsWith("1 of 2 required withdrawals", Withdraw(3), StringComparison.Ordinal);
        Assert.NotNull(_pending.Next);

        Assert.Null(Withdraw(1));

        Assert.Null(_pending.Next);
        Flood();
        Assert.StartsWith("the change was withdrawn", _pending.Offer(Approved(_first, 0, 1, 2), default), StringComparison.Ordinal);
        Assert.StartsWith("the change was withdrawn", _pending.Submit(Approved(_first, 0, 1, 2), default), StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_that_consensus_has_is_not_reported_as_withdrawn()
    {
        Assert.Null(_pending.Submit(Approved(_first, 0, 1, 2), default));
        Withdraw(3);

        Assert.StartsWith("the change was already submitted", Withdraw(1), StringComparison.Ordinal);
        Assert.NotNull(_pending.Next);
    }

    [Fact]
    public void A_dropped_change_can_be_submitted_after_its_pause_or_withdrawn()
    {
        var (pause, draft) = (TimeSpan.FromMinutes(1), NextEpoch.Summarize(Approved(_first, 1, 2, 3).ToChange(Limits), Current).Digest);
        _pending.NoteDropped(draft, pause, default);

        Assert.Matches("^the change was dropped.* for 1 min", _pending.Submit(Approved(_first, 0, 1, 2), pause / 2));
        Assert.Null(_pending.Submit(Approved(_first, 0, 1, 2), pause));

        _pending.NoteDropped(draft, pause, pause);
        Withdraw(3);
        Assert.Null(Withdraw(1));
    }

    [Fact]
    public void A_flood_of_withdrawals_evicts_only_those_of_its_sender()
    {
        Withdraw(3);
        Flood();
        Assert.NotNull(Withdraw(0));
        Flood();

        Assert.Null(Withdraw(1));
    }

    [Fact]
    public void A_withdrawal_counts_only_with_its_own_signature_and_in_its_epoch()
    {
        var valid = Withdrawal.Create(SignerOf(0), _first);
        byte[][] invalid =
        [
            [], valid.Encode()[1..], (valid with { Replica = new(1) }).Encode(), (valid with { Replica = new(-1) }).Encode(),
            (valid with { Draft = _second.Digest }).Encode(), (valid with { Signature = Approved(_first, 0).Approvals[0].Signature }).Encode(),
        ];

        Assert.Equal(valid, Withdrawal.TryVerify(valid.Encode(), Current));
        Assert.Null(Withdrawal.TryVerify(valid.Encode(), _second.Configuration));
        Assert.All(invalid, bytes => Assert.Null(Withdrawal.TryVerify(bytes, Current)));
    }

    private string? Withdraw(int replica) => _pending.Withdraw(Withdrawal.Create(SignerOf(replica), _first));

    private void Flood()
    {
        for (var i = 0; i < 2 * PendingDraft.MaxDrafts; i++)
            _pending.Withdraw(new Withdrawal(new ReplicaId(3), Digest.Of(BitConverter.GetBytes(i)), Signature.None));
    }
}
