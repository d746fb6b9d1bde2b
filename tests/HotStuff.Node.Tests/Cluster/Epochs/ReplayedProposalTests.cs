using HotStuff.Cluster.Gateway;
using HotStuff.Crypto;
using static HotStuff.Cluster.Tests.DraftingChain;

namespace HotStuff.Cluster.Tests;

public sealed class ReplayedProposalTests
{
    [Fact]
    public void A_replayed_draft_does_not_keep_another_one_from_being_checked() =>
        Assert.Null(ProposeDuring(Approved(Replacement(), 0, 1, 3), Approved(Replacement(), 0, 1, 2)));

    [Fact]
    public void A_replayed_draft_does_not_keep_another_copy_of_itself_from_being_checked()
    {
        var draft = Replacement();

        Assert.Null(ProposeDuring(Approved(draft, 0, 1, 3), Approved(draft, 0, 1, 2)));
    }

    [Fact]
    public void Drafts_of_a_single_member_are_checked_one_at_a_time() => Assert.StartsWith(
        "another proposal", ProposeDuring(Approved(Replacement(), 3), Approved(Replacement(), 3)), StringComparison.Ordinal);

    /// <summary>The response to the second proposal, which arrives while the first is being checked.</summary>
    private static string? ProposeDuring(NextEpoch first, NextEpoch second)
    {
        var (calls, response) = (0, (string?)"not checked");
        ClientEpochs epochs = null!;
        epochs = new(() => Current, () => throw new InvalidOperationException(), _ =>
        {
            if (++calls > 1)
                return null;
            var connection = new Thread(() => response = Propose(second));
            connection.Start();
            connection.Join();
            return null;
        });
        Propose(first);
        return response;

        string? Propose(NextEpoch next) => epochs.Propose(next.ToChange(Current.Limits).Encoded)?.Text;
    }
}
