using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Some replicas are in a history that was lost or only rehearsed.</summary>
public sealed class RestoredChainTests : IAsyncLifetime
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    private FakeCluster _cluster = null!;
    private EpochChain _ordinary = null!;
    private EpochChain _restored = null!;

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync(isSigned: true);
        var first = EpochChain.Of(_cluster.Genesis);
        var salvage = Salvage.Of(Block.GenesisCertificate(first.Latest.ChainId), new([1]));
        _ordinary = FakeCluster.Prove(first, NextEpoch.Draft(first.Latest), new Height(9), _cluster.SignerOf);
        _restored = FakeCluster.Prove(first, NextEpoch.Draft(first.Latest, salvage: salvage), new Height(1), _cluster.SignerOf);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_does_not_follow_one_replica_into_a_rehearsed_or_lost_history(bool isLost)
    {
        _cluster[3].Enter(isLost ? _ordinary : _restored);
        if (isLost)
            _cluster.Replicas[..3].ForEach(replica => replica.Enter(_restored));

        var status = await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = _cluster.Genesis }, includeDigest: false, Eventually.Deadline);
        await using var client = await _cluster.ConnectAsync();

        Assert.Equal(isLost ? _restored.End!.Statement : null, status.Epochs!.End?.Statement);
        Assert.Null(status.Replicas[3]);
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_client_that_has_followed_a_cancelled_restore_returns_when_a_quorum_runs_in_the_earlier_epoch()
    {
        var first = EpochChain.Of(_cluster.Genesis);
        var told = new TaskCompletionSource<Epoch>(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Replicas.ForEach(replica => replica.Enter(_restored));
        await using var client = await _cluster.ConnectToAllAsync(options => options with { HistoryChanged = told.SetResult });

        _cluster.Replicas[..3].ForEach(replica => replica.Enter(first));
        _cluster.Replicas[..3].ForEach(replica => replica.CloseConnections());

        Assert.Equal(Epoch.Genesis, await told.Task.Soon());
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task One_validator_that_shows_a_cancelled_restore_with_other_keys_while_the_rest_are_down_changes_nothing_for_a_client()
    {
        var first = EpochChain.Of(_cluster.Genesis);
        var rotated = first.Latest.Validators.Select(one =>
        {
            using var keys = ReplicaKeys.Create(first.Latest, one.Replica).CreateSigner();
            return one.Replica.Index == 3 ? one : new Validator(one.Replica, keys.IdentityKey, keys.ShareKey, one.Address);
        });
        var draft = NextEpoch.Draft(first.Latest, rotated, salvage: _restored.Latest.Salvage);
        var changes = 0;
        await using var client = await _cluster.ConnectToAllAsync(options => options with { HistoryChanged = _ => changes++ });
        var (history, ports) = (client.Capabilities.History(), _cluster.Replicas.ConvertAll(replica => replica.Listener.LocalEndPoint.Port));
        foreach (var replica in _cluster.Replicas[..3])
            await replica.DisposeAsync();

        _cluster[3].Enter(FakeCluster.Prove(first, draft, new Height(1), _cluster.SignerOf));
        await Eventually.Holds(() => client.Capabilities.Epoch() == new Epoch(1));
        Assert.Equal(history, client.Capabilities.History());
        foreach (var i in Enumerable.Range(0, 3))
            await _cluster[i].StartAsync(_cluster.ListenerOptions(i) with { Port = ports[i] });

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        await Eventually.Holds(() => client.Capabilities.Epoch() == Epoch.Genesis);
        Assert.Equal(0, changes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Validators_in_the_epoch_before_a_salvage_deny_it_only_if_they_have_blocks(bool hasBlocks)
    {
        var claims = _restored.Latest.Validators.Select(one => new HistoryClaim(one, IsUp: true, Epoch.Genesis, []) { HasBlocks = hasBlocks });

        var last = new ClientChoice(_restored.Latest.Committee, [.. claims], IsConnected: false).LastUndenied(_restored);

        Assert.Equal(hasBlocks ? Epoch.Genesis : null, last);
    }

    [Fact]
    public async Task A_client_in_a_lost_epoch_follows_the_quorum_into_the_restored_history_where_its_old_receipts_do_not_verify()
    {
        var told = new TaskCompletionSource<Epoch>(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Replicas.ForEach(replica => replica.Enter(_ordinary));
        await using var client = await _cluster.ConnectToAllAsync(options => options with { HistoryChanged = told.SetResult });
        var lost = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt;

        _cluster.Replicas[..3].ForEach(replica => replica.Enter(_restored));

        Assert.Equal(new Epoch(1), await told.Task.Soon());
        var current = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt;
        Assert.NotNull(current.Verify(_cluster.Genesis, out _));
        Assert.Null(new Receipt(lost.Content with { Handovers = current.Content.Handovers }).Verify(_cluster.Genesis, out _));
    }
}
