using HotStuff.Crypto;
using HotStuff.StateStore.Tests;

namespace HotStuff.Typed.Tests;

public sealed class StorageQuotaTests
{
    private const int Quota = 256 * 1024;

    [Fact]
    public async Task A_test_in_memory_has_the_quota_of_its_limits()
    {
        var chain = new InMemoryClient(new RunTwice(() => new Notebook()), new() { StorageQuota = Quota });
        var (alpha, beta) = (new TypedClient(chain.As("alpha")), new TypedClient(chain.As("beta")));
        await alpha.SendAsync(new PadNote(1, Quota / 2));

        var refusal = await Assert.ThrowsAsync<RefusedException>(() => alpha.SendAsync(new PadNote(2, Quota / 2)));

        Assert.Equal((RefusalKind.Refused, RefusedException.StorageQuotaExceeded), (refusal.Kind, refusal.Code));
        Assert.Equal(507, Hosting.Problems.Of<DayOfWeek>(refusal, _ => 400)!.StatusCode);
        Assert.False(await beta.SendAsync(new RemoveNote(2)));
        Assert.True(await beta.SendAsync(new PadNote(2, Quota / 2)));
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData("kv")]
    [InlineData("typed")]
    [InlineData("events")]
    public async Task A_member_that_writes_at_full_speed_reaches_its_quota_while_another_continues(string kind)
    {
        var (subject, options) = (new QuotaSubject(kind, TimeProvider.System.GetUtcNow), Options(isPaged: true));
        await using var cluster = await (kind switch
        {
            "kv" => TestCluster.CreateAsync<KeyValueStore>(options),
            "events" => TestCluster.CreateAsync<EventStore>(options),
            _ => TestCluster.CreateAsync<Notebook>(options),
        });
        var (alpha, beta) = (cluster.As("alpha"), cluster.As("beta"));

        var flood = Task.WhenAll(Enumerable.Range(1000, 500).Select(async item => (await alpha.SubmitAsync(subject.Write(item, 4000))).Result));
        for (var item = 0; item < 20; item++)
        {
            await (item < 10 ? Task.CompletedTask : flood);
            Assert.True(subject.IsSuccess((await beta.SubmitAsync(subject.Write(item, 4000))).Result));
        }

        var results = await flood;
        Assert.InRange(results.Count(subject.IsSuccess), Quota / 4600, Quota / 4000);
        Assert.Equal(results.Length, results.Count(subject.IsSuccess) + results.Count(subject.IsRefusal));
        await cluster.KillAsync(1, loseDisk: kind == "kv");
        await cluster.StartAsync(1);
        Assert.True(subject.IsRefusal((await alpha.SubmitAsync(subject.Write(2000, 4100))).Result));
        await cluster.WhenSameStateAsync();
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_proof_shows_a_value_without_its_payers(bool isPaged)
    {
        await using var cluster = await TestCluster.CreateAsync<KeyValueStore>(Options(isPaged) with { Replicas = 1 });
        var alpha = cluster.As("alpha");
        var written = await alpha.SubmitAsync(KeyValueCommand.Put("b"u8, "value"u8));
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        while (!((await alpha.StatusAsync(includeDigest: false, Eventually.Deadline))[0]?.Checkpoint >= written.Height))
            await alpha.SubmitAsync(KeyValueCommand.Noop([]), deadline.Token);

        Assert.Equal("value"u8.ToArray(), (await alpha.ReadWithProofAsync("b"u8.ToArray())).Value?.ToArray());
        Assert.Null((await alpha.ReadWithProofAsync("a"u8.ToArray())).Value);
    }

    private static TestClusterOptions Options(bool isPaged) => new()
    {
        Chain = ChainOptions.Default,
        Limits = ChainOptions.Default.Limits with { StorageQuota = Quota, SnapshotBlocks = 32, PagedCheckpoints = isPaged },
        Authorities = ["alpha", "beta"],
        Configure = (replica, host) => host.Configuration["HotStuff:State:Store"] = replica == 1 ? "disk" : "memory",
    };
}
