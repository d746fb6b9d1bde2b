using System.Runtime.Versioning;
using HotStuff.Client.Tests.Support;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Parties that keep their original genesis file while the chain changes its epochs, and loses some.</summary>
[Trait("Run", "long")]
public sealed class RememberedEpochsTests : IAsyncLifetime, IDisposable
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    private readonly TemporaryDirectory _directory = new();
    private FakeCluster _cluster = null!;
    private Genesis _genesis = null!;

    private EpochChain First => EpochChain.Of(_cluster.Genesis);

    private EpochMemory Memory => EpochMemory.Of(_genesis)!;

    private ClientOptions Options => new() { Genesis = _genesis };

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Genesis.Save(_directory.File("genesis.json"));
        _genesis = Genesis.Load(_directory.File("genesis.json"));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_client_that_has_seen_an_epoch_never_asks_the_former_validators_again()
    {
        Enter(await _cluster.NextAsync(First, [4, 5, 6, 7]));
        await AskAsync();
        _cluster.Replicas[..4].ForEach(replica => replica.Enter(First));
        _cluster.Replicas[..4].ForEach(replica => replica.Apply = _ => "forged"u8.ToArray());

        await using var client = await HotStuffClient.ConnectAsync(_directory.File("genesis.json"));

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        Assert.Empty(Genesis.Load(_directory.File("genesis.json")).Handovers);
    }

    [Fact]
    public async Task An_epoch_with_only_f_validators_in_it_is_not_remembered()
    {
        _cluster[0].Enter(After(First, 1));

        await AskAsync();

        Assert.False(File.Exists(Memory.FilePath));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(2, 1)]
    [InlineData(10, 10)]
    public async Task Lost_epochs_are_replaced_by_those_that_a_quorum_of_their_validators_has(int lost, int since)
    {
        var shared = After(First, 1);
        var real = After(shared, since, height: 6);
        Memory.Remember(After(shared, lost));
        Enter(real);

        await using (var client = await HotStuffClient.ConnectAsync(Options))
            await client.SubmitAsync(Command).Soon();

        AssertRemembers(real);
    }

    [Fact]
    public async Task Fewer_than_a_quorum_make_a_client_forget_nothing()
    {
        var real = After(First, 1);
        Memory.Remember(real);
        _cluster[0].Enter(After(First, 1, height: 6));
        await _cluster[2].DisposeAsync();
        await _cluster[3].DisposeAsync();

        Assert.EndsWith($"delete {Memory.FilePath}", (await AskAsync()).Advice, StringComparison.Ordinal);
        AssertRemembers(real);
    }

    [Fact]
    public async Task A_quorum_that_has_lost_its_disks_makes_a_client_forget_nothing()
    {
        var real = After(First, 2);
        Memory.Remember(real);

        await AskAsync();

        AssertRemembers(real);
    }

    [Fact]
    public async Task New_validators_that_are_catching_up_make_a_client_forget_nothing()
    {
        var real = await _cluster.NextAsync(First, [0, 4, 5, 6]);
        Memory.Remember(real);

        await AskAsync();

        AssertRemembers(real);
    }

    [Fact]
    public async Task Retired_keys_make_a_client_forget_nothing()
    {
        var real = await _cluster.NextAsync(First, [0, 1, 2, 3], renewed: [0, 1, 2, 3]);
        Memory.Remember(real);

        Assert.NotNull((await AskAsync()).Advice);
        AssertRemembers(real);
    }

    [Fact]
    public async Task A_client_that_cannot_write_the_file_still_leaves_a_lost_history()
    {
        Memory.Remember(After(First, 1));
        Directory.CreateDirectory($"{Memory.FilePath}.new");
        Enter(After(First, 2, height: 6));

        Assert.Equal(new Epoch(2), (await AskAsync()).Configuration.Epoch);
    }

    [Fact]
    public async Task A_running_client_is_told_of_a_lost_epoch_and_continues_in_the_new_history()
    {
        var (told, real) = (new TaskCompletionSource<Epoch>(), After(First, 1, height: 6));
        Enter(After(First, 1));
        await using var client = new ReconnectingClient(Options with { HistoryChanged = epoch => told.TrySetResult(epoch) });
        await client.SubmitAsync(Command).Soon();
        await Eventually.Holds(() => client.Statistics.Connected == 4);
        await client.StatusAsync(includeDigest: false, Eventually.Deadline);

        Enter(real);
        _cluster.Replicas.ForEach(replica => replica.CloseConnections());

        Assert.Equal(new Epoch(1), await told.Task.Soon());
        Assert.NotNull((await client.SubmitWithReceiptAsync(Command).Soon()).Receipt.Verify(Listing(real), out _));
    }

    [Fact]
    public void A_genesis_file_with_another_history_wins()
    {
        var real = After(First, 1, height: 6);
        Memory.Remember(After(First, 2));

        Assert.Equal(real.End!.Statement, EpochMemory.KnownTo(_genesis.Remembering(real.Since(Epoch.Genesis))).End!.Statement);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(4, true)]
    public async Task The_history_of_a_recent_genesis_file_replaces_another_once_it_has_witnesses(int witnesses, bool isReplaced)
    {
        var (lost, real) = (After(First, 2), After(First, 1, height: 6));
        Memory.Remember(lost);
        Listing(real).Save(_directory.File("recent.json"));
        _cluster.Replicas[..witnesses].ForEach(replica => replica.Enter(real));

        var recent = new ClientOptions { Genesis = Genesis.Load(_directory.File("recent.json")) };
        await HotStuffClient.AskStatusAsync(recent, includeDigest: false, Eventually.Deadline);

        AssertRemembers(isReplaced ? real : lost);
    }

    [Fact]
    public void Only_a_replica_replaces_a_history_and_no_writer_shortens_one()
    {
        var (longer, other) = (After(First, 4), After(First, 1, height: 6));
        Parallel.For(1, 5, epoch => SpinWait.SpinUntil(() => Memory.Remember(longer.UpTo(new Epoch(epoch))) is null, Eventually.Deadline));
        Memory.Remember(other);
        Memory.Forget(other, Epoch.Genesis);
        AssertRemembers(longer);

        Memory.Adopt(other);

        AssertRemembers(other);
    }

    [Fact]
    public async Task Damaged_foreign_and_unfinished_files_are_replaced()
    {
        await using var foreign = await FakeCluster.StartAsync();
        var theirs = await foreign.NextAsync(EpochChain.Of(foreign.Genesis), [0, 1, 2, 3]);
        var real = After(First, 1);
        foreach (var content in (byte[][])[[], GenesisFile.Encode(Listing(real))[..^100], GenesisFile.Encode(Listing(theirs))])
        {
            await File.WriteAllBytesAsync(Memory.FilePath, content);
            await File.WriteAllBytesAsync($"{Memory.FilePath}.new", content);
            File.SetLastWriteTimeUtc($"{Memory.FilePath}.new", DateTime.UnixEpoch);
            AssertRemembers(First);

            Assert.Null(Memory.Remember(real));
            AssertRemembers(real);
        }
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void A_folder_to_which_every_user_can_write_is_not_used()
    {
        Memory.Remember(After(First, 1));

        File.SetUnixFileMode(_directory.Path, File.GetUnixFileMode(_directory.Path) | UnixFileMode.OtherWrite);

        AssertRemembers(First);
        Assert.StartsWith("other users can write", Memory.Remember(After(First, 1)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_takes_remembered_epochs_only_without_data_and_while_the_chain_runs_in_them()
    {
        var real = After(First, 1);
        Memory.Remember(real);
        Enter(real);
        Directory.CreateDirectory(_directory.File("used/state"));
        Assert.Equal((0, 1), (await EpochOfAsync("used"), await EpochOfAsync("empty")));

        foreach (var replica in _cluster.Replicas)
            await replica.DisposeAsync();

        Assert.Equal((0, 1), (await EpochOfAsync("afresh"), await EpochOfAsync("empty")));

        async Task<int> EpochOfAsync(string data)
        {
            var given = new Dictionary<string, string> { ["hotstuff.data-directory"] = _directory.File(data) };
            var settings = NodeSettings.From(NodeConfiguration.Load(null, new Dictionary<string, string>(), given));
            return (await NodeMemory.RecallAsync(settings, _genesis, CancellationToken.None)).Handovers.Length;
        }
    }

    [Fact]
    public async Task A_shortened_receipt_needs_a_known_epoch_and_later_remembered_ones_do_not_invalidate_it()
    {
        var real = After(First, 3);
        Enter(real);
        await using var client = await _cluster.ConnectAsync();
        var whole = (await client.SubmitWithReceiptAsync(Command).Soon()).Receipt;
        var shortened = Receipt.Read(whole.Since(new Epoch(3)).ToJson());

        Assert.InRange(shortened.ToJson().Length, 0, 1500);
        Assert.Null(shortened.Verify(Listing(real.UpTo(new Epoch(2))), out var problem));
        Assert.EndsWith("since epoch 2", problem, StringComparison.Ordinal);
        Assert.NotNull(whole.Since(new Epoch(2)).Verify(Listing(real.UpTo(new Epoch(2))), out _));
        Memory.Remember(await _cluster.NextAsync(real, [4, 5, 6, 7]));
        Assert.All([whole, shortened], receipt => Assert.NotNull(receipt.Verify(_genesis, out _)));
    }

    private void Enter(EpochChain epochs) => _cluster.Replicas.ForEach(replica => replica.Enter(epochs));

    private Task<ChainStatus> AskAsync() => HotStuffClient.AskStatusAsync(Options, includeDigest: false, Eventually.Deadline);

    private void AssertRemembers(EpochChain epochs) => Assert.Equal(epochs.End?.Statement, Memory.Recall().End?.Statement);

    private Genesis Listing(EpochChain epochs) => _genesis.Trusting(epochs.Since(Epoch.Genesis));

    private EpochChain After(EpochChain start, int epochs, long height = 5) => Enumerable.Range(0, epochs).Aggregate(
        start, (chain, _) => FakeCluster.Prove(chain, NextEpoch.Draft(chain.Latest), new Height(height), _cluster.SignerOf));
}
