using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Some replicas are in a history that was lost or only rehearsed.</summary>
[Trait("Run", "long")]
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

    [Theory]
    [InlineData(4, 3)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    public async Task One_validator_that_starts_a_cancelled_restore_while_the_rest_are_down_moves_no_client(int size, int rotated)
    {
        var changes = 0;
        await using var client = await _cluster.ConnectToAllAsync(options => options with { HistoryChanged = _ => changes++ });
        var ports = await StopAsync(0, 1, 2);

        _cluster[3].Enter(Salvaged(nonce: 2, size, rotated));
        var status = await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = _cluster.Genesis }, includeDigest: false, Eventually.Deadline);
        await StartAsync(ports);

        Assert.Equal((Epoch.Genesis, null), (status.Epochs!.Latest.Epoch, status.WhyOutdated));
        Assert.StartsWith("too few validators run the salvage", status.Advice, StringComparison.Ordinal);
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        Assert.Equal((0, Epoch.Genesis), (changes, client.Capabilities.Epoch()));
    }

    [Fact]
    public async Task A_client_follows_a_restore_with_new_keys_while_one_validator_stays_in_a_cancelled_one()
    {
        var told = new TaskCompletionSource<Epoch>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var client = await _cluster.ConnectToAllAsync(options => options with { HistoryChanged = told.SetResult });
        var ports = await StopAsync(0, 1, 2);
        _cluster[3].Enter(Salvaged(nonce: 2, size: 4, rotated: 2));
        await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = _cluster.Genesis }, includeDigest: false, Eventually.Deadline);

        var real = Salvaged(nonce: 3, size: 4, rotated: 2);
        await StartAsync(ports, real);

        Assert.Equal(new Epoch(1), await told.Task.Soon());
        Assert.Equal(real.Latest.Salvage!.Number, client.Capabilities.History());
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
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

    /// <summary>A salvage that keeps the last <paramref name="size"/> validators, and gives the first of them new keys.</summary>
    private EpochChain Salvaged(long nonce, int size, int rotated)
    {
        var first = EpochChain.Of(_cluster.Genesis);
        var validators = first.Latest.Validators.TakeLast(size).Select((one, i) => i < rotated ? _cluster.Renew(first.Latest, one) : one);
        var salvage = Salvage.Of(Block.GenesisCertificate(first.Latest.ChainId), new([nonce]));
        return FakeCluster.Prove(first, NextEpoch.Draft(first.Latest, [.. validators], salvage: salvage), new Height(1), _cluster.SignerOf);
    }

    private async Task<Dictionary<int, int>> StopAsync(params int[] replicas)
    {
        var ports = replicas.ToDictionary(replica => replica, replica => _cluster[replica].Listener.LocalEndPoint.Port);
        foreach (var replica in replicas)
            await _cluster[replica].DisposeAsync();
        return ports;
    }

    private async Task StartAsync(Dictionary<int, int> ports, EpochChain? chain = null)
    {
        foreach (var (replica, port) in ports)
        {
            await _cluster[replica].StartAsync(_cluster.ListenerOptions(replica) with { Port = port });
            if (chain is not null)
                _cluster[replica].Enter(chain);
        }
    }
}
