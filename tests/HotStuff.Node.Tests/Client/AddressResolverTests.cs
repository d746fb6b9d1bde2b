using HotStuff.Client.Tests.Support;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>A client looks for r3. At its wrong address, r2 answers.</summary>
public sealed class AddressResolverTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replica_that_replays_an_old_notice_with_a_later_date_cannot_hide_another(bool isSigned)
    {
        EpochConfiguration? epoch = null;
        NodeAddresses[] books = [.. Enumerable.Range(0, 4).Select(_ => new NodeAddresses(_ => epoch, TimeProvider.System))];
        await using var cluster = await FakeCluster.StartAsync(
            configure: options => options with { Addresses = books[options.Replica.Index] }, isSigned: isSigned);
        epoch = EpochConfiguration.Of(cluster.Genesis);
        var (real, wrong) = (epoch.Validators[3], epoch.Validators[2].Address);
        books[0].Take(AddressNotice.Create(cluster.SignerOf(real), epoch.ChainId, wrong, DateTimeOffset.MaxValue));
        books[1].Take(AddressNotice.Create(cluster.SignerOf(real), epoch.ChainId, real.Address, DateTimeOffset.UnixEpoch));
        await using var stranger = await FakeCluster.StartAsync("other", size: 1);
        cluster.Move(3, stranger[0].Listener.LocalEndPoint.Port);

        var status = await AskAsync(cluster.Genesis);

        Assert.NotNull(status.Replicas[3]);
        Assert.Equal(real, status.Located[3]);
    }

    [Fact]
    public async Task An_outdated_address_in_the_genesis_file_hides_no_replica_and_is_not_passed_on()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var moves = ReplicaMoves.Parse("test", [$"3=127.0.0.1:{cluster[2].Listener.LocalEndPoint.Port - (2 * PortPlan.Stride)}"]);

        var status = await AskAsync(cluster.Genesis.With(moves));

        Assert.NotNull(status.Replicas[3]);
        Assert.True(status.Unlisted(moves).IsEmpty);
    }

    [Fact]
    public async Task A_probe_accepts_only_the_holder_of_the_replicas_key()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var (first, options) = (EpochChain.Of(cluster.Genesis), new ClientOptions { Genesis = cluster.Genesis });
        var rotated = await cluster.NextAsync(first, [0, 1, 2, 3], renewed: 3);

        Assert.True(await ProbeAsync(first.Latest));
        Assert.False(await ProbeAsync(rotated.Latest));

        Task<bool> ProbeAsync(EpochConfiguration epoch) =>
            new Sessions.AddressProbe(options, epoch.Find(new ReplicaId(3))!, epoch.Identities).FindsReplicaAsync(default);
    }

    private static Task<ChainStatus> AskAsync(Genesis genesis) =>
        HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = genesis }, includeDigest: false, TimeSpan.FromSeconds(20));
}
