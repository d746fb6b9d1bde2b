using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Someone holds the keys of an epoch that has ended.</summary>
[Trait("Run", "long")]
public sealed class RetiredKeysTests : IAsyncLifetime
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    private FakeCluster _cluster = null!;

    private EpochChain First => EpochChain.Of(_cluster.Genesis);

    public async Task InitializeAsync() =>
        _cluster = await FakeCluster.StartAsync(isSigned: true);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_new_client_reports_two_histories_and_follows_the_one_in_its_genesis_file()
    {
        var (real, forged) = (EndAt(5), EndAt(6));
        _cluster.Replicas.ForEach(replica => replica.Enter(replica.Replica.Index < 2 ? real : forged));

        var problem = await Assert.ThrowsAsync<HotStuffClientException>(() => _cluster.ConnectAsync(options => options with { TimeProvider = new ManualTime() }));
        var status = await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = Trusting(real) }, includeDigest: false, Eventually.Deadline);

        Assert.StartsWith("there are two conflicting histories", problem.Message, StringComparison.Ordinal);
        Assert.Equal(real.End!.Statement, status.Epochs!.End!.Statement);
    }

    [Fact]
    public async Task A_new_client_still_compares_histories_that_take_more_than_a_second_to_arrive()
    {
        var common = Enumerable.Range(0, 4).Aggregate(First, (chain, _) => After(chain, height: 5));
        var (real, forged, time, responses) = (After(common, height: 5), After(common, height: 6), new ManualTime(), 0);
        using var isLate = new ManualResetEventSlim();
        _cluster.Replicas.ForEach(replica => replica.Enter(replica.Replica.Index == 0 ? forged : real));
        // The attacker is nearest, and each of its responses adds one epoch.
        _cluster[0].Shown = () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(600));
            if (++responses == 4)
                isLate.Set();
            return forged.UpTo(new Epoch(Math.Min(responses, 5)));
        };
        _cluster.Replicas[1..3].ForEach(replica => replica.Shown = () => isLate.Wait(Eventually.Deadline) ? real : First);
        await _cluster[3].DisposeAsync();

        var problem = await Assert.ThrowsAsync<HotStuffClientException>(() => _cluster.ConnectAsync(options => options with { TimeProvider = time }));

        Assert.StartsWith("there are two conflicting histories", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_trusts_a_later_epoch_does_not_ask_the_former_validators()
    {
        var next = await _cluster.NextAsync(First, [4, 5, 6, 7]);
        _cluster.Replicas[4..].ForEach(replica => replica.Enter(next));
        _cluster.Replicas[..4].ForEach(replica => replica.Apply = _ => "forged"u8.ToArray());

        await using var client = await _cluster.ConnectAsync(options => options with { Genesis = Trusting(next) });

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_client_leaves_the_former_validators_as_soon_as_one_replica_proves_the_next_epoch()
    {
        await using var client = await _cluster.ConnectToAllAsync();

        _cluster[0].Enter(await _cluster.NextAsync(First, [0, 4, 5, 6]));

        await Eventually.Holds(() => _cluster.Replicas[1..4].TrueForAll(former => former.Listener.Connections == 0));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_stale_query_does_not_count_replicas_that_have_missed_an_epoch()
    {
        _cluster.Replicas[..2].ForEach(replica => replica.Enter(EndAt(5)));
        _cluster.Replicas[2..].ForEach(replica => replica.OnQuery = _ => (new Height(500), "abandoned"u8.ToArray()));
        _cluster.Replicas[..2].ForEach(replica => replica.OnAnswer = _ => { });
        await using var client = await _cluster.ConnectToAllAsync(options => options with
        {
            Genesis = Trusting(EndAt(5)),
            ResendAfter = TimeSpan.FromMilliseconds(50),
            OverallTimeout = TimeSpan.FromSeconds(1),
        });

        var problem = await Assert.ThrowsAsync<HotStuffClientException>(async () => await client.QueryAsync(Command));

        Assert.Equal(ClientFailure.TimedOut, problem.Reason);
    }

    [Fact]
    public async Task A_receipt_from_a_second_history_is_reported_as_such()
    {
        _cluster.Replicas.ForEach(replica => replica.Enter(EndAt(6)));
        await using var client = await _cluster.ConnectAsync();
        var receipt = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt;

        Assert.NotNull(receipt.Verify(Trusting(EndAt(6)), out _));
        Assert.Null(receipt.Verify(Trusting(EndAt(5)), out var problem));
        Assert.StartsWith("there are two conflicting histories", problem, StringComparison.Ordinal);
    }

    private EpochChain EndAt(long height, NextEpoch? next = null) =>
        FakeCluster.Prove(First, next ?? NextEpoch.Draft(First.Latest), new Height(height), _cluster.SignerOf);

    private EpochChain After(EpochChain chain, long height) =>
        FakeCluster.Prove(chain, NextEpoch.Draft(chain.Latest), new Height(height), _cluster.SignerOf);

    private Genesis Trusting(EpochChain epochs) =>
        GenesisFile.Decode("genesis.json", GenesisFile.Encode(_cluster.Genesis.Trusting(epochs.Since(Epoch.Genesis))));
}
