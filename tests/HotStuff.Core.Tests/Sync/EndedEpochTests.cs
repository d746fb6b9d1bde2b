using static HotStuff.Sync.Tests.CatchUpRun;

namespace HotStuff.Sync.Tests;

/// <summary>Epoch 0 ends at height 400. The honest peers 1 and 2 have a checkpoint at 300, and peer 3 offers a higher one.</summary>
[Trait("Run", "long")]
public sealed class EndedEpochTests
{
    private readonly CatchUpRun _run = new();

    public EndedEpochTests() => _run.Peers[1].Snapshots = _run.Peers[2].Snapshots = [SnapshotAt(300, chunks: 2)];

    [Theory]
    [InlineData(576)]
    [InlineData(400)]
    [InlineData(350)]
    public void A_certified_checkpoint_that_is_no_ancestor_of_the_closing_block_is_not_fetched(long height)
    {
        EndEpoch(renewed: 0);
        _run.Peers[3].Snapshots = [SnapshotOf(BlockAt(height), chunks: 2)];

        _run.Fetch();

        Assert.Equal(300, _run.FetchedSnapshot);
    }

    [Theory]
    [InlineData(1, 350)]
    [InlineData(2, 300)]
    [InlineData(4, 300)]
    public void The_state_that_only_one_peer_has_is_fetched_unless_retired_keys_could_have_forged_it(int renewed, long fetched)
    {
        EndEpoch(renewed);
        _run.Peers[3].Snapshots = [SnapshotAt(350, chunks: 2)];

        _run.Fetch();

        Assert.Equal(fetched, _run.FetchedSnapshot);
    }

    [Fact]
    public void A_peer_that_offers_a_newer_checkpoint_is_still_a_witness_of_the_older_one()
    {
        EndEpoch(renewed: 4);
        _run.Peers[1].Snapshots = [.. _run.Peers[2].Snapshots, SnapshotAt(350, chunks: 2)];
        _run.Peers[3].Delay = () => TimeSpan.FromHours(1);

        _run.Fetch();

        Assert.Equal(300, _run.FetchedSnapshot);
    }

    [Fact]
    public void A_download_is_discarded_when_its_epoch_turns_out_to_have_ended()
    {
        _run.Peers[3].Snapshots = [SnapshotOf(BlockAt(576), chunks: 2)];
        _run.Peers[3].Change = (request, response) =>
        {
            if (request is SyncRequest.Chunk && _run.Epochs.End is null)
                EndEpoch(renewed: 0);
            return response;
        };

        _run.Fetch();

        Assert.Equal(300, _run.FetchedSnapshot);
        Assert.Equal([BlockAt(576).Id], _run.Discarded);
    }

    [Fact]
    public void A_snapshot_that_was_rejected_before_its_epochs_end_was_known_is_fetched_again_without_a_pause()
    {
        var ended = TimeSpan.FromSeconds(40);
        _run.Peers[3].Snapshots = _run.Peers[1].Snapshots;
        _run.Rejected = [300];
        _run.After(ended, () =>
        {
            EndEpoch(renewed: 0);
            _run.Rejected = [];
        });

        Assert.InRange(_run.Fetch(), ended, ended + TimeSpan.FromSeconds(1));
        Assert.Equal(300, _run.FetchedSnapshot);
    }

    private void EndEpoch(int renewed) => _run.Epochs = _run.Epochs.EndAt(Chain[^1], _run.Epochs.Renewing(renewed), TestChain.Of(4).Signers);
}
