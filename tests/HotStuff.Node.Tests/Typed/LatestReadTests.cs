using System.Buffers;
using System.Text;
using HotStuff.Crypto;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

/// <summary>A read without a block gives the answer of an ordered read, or none.</summary>
public sealed class LatestReadTests
{
    private static readonly CommandContext Next = new() { Time = DateTimeOffset.FromUnixTimeMilliseconds(Start), Version = 1, TypedFormat = Latest.Format };

    private readonly Kitchen _kitchen = new();

    public LatestReadTests() => _kitchen.Run(Command(1, nameof(Do), "{}"));

    [Fact]
    public void A_read_is_ordered_when_a_timer_is_due()
    {
        Assert.NotNull(TryRead(nameof(Ask), Next with { Time = Next.Time + Kitchen.Period - TimeSpan.FromMilliseconds(1) }));
        Assert.Null(TryRead(nameof(Ask), Next with { Time = Next.Time + Kitchen.Period }));
    }

    [Fact]
    public void A_read_is_ordered_when_a_version_or_format_is_pending()
    {
        Assert.Null(TryRead(nameof(Ask), Next with { Version = 2 }));
        Assert.Null(TryRead(nameof(Ask), Next with { TypedFormat = Latest.Format + 1 }));
    }

    [Fact]
    public void Only_a_query_that_uses_the_time_is_ordered()
    {
        Assert.Null(TryRead(nameof(AskTime), Next));
        Assert.NotNull(TryRead(nameof(Ask), Next));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Latest.Format)]
    public void The_query_knows_its_caller(int format)
    {
        ((IStateMachine)_kitchen).Restore(new Kitchen().SnapshotOf());
        _kitchen.Run(Command(1, nameof(Do), "{}"), format: format);

        Assert.Equal("\"cook\"", TryRead(nameof(Ask), Next with { TypedFormat = format, Grant = Grant("cook", ClientRights.Read) }));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_cluster_orders_only_the_read_that_uses_the_time()
    {
        await using var cluster = await TestCluster.CreateAsync<Kitchen>(new TestClusterOptions { Chain = ChainOptions.Default, Replicas = 1 });
        // On a busy machine, the default timeout could order the first read too.
        await using var client = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = Crypto.Genesis.Load(cluster.GenesisFile), ResendAfter = TimeSpan.FromSeconds(20) });
        var kitchen = new TypedClient(client);
        await kitchen.SendAsync(new Do());
        var sent = client.Statistics.BatchesSent;

        Assert.Equal("nobody", await kitchen.ReadAsync(new Ask()));
        Assert.Equal(sent, client.Statistics.BatchesSent);
        await kitchen.ReadAsync(new AskTime());
        Assert.Equal(sent + 1, client.Statistics.BatchesSent);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Under_a_history_quota_a_read_sees_a_due_timer_without_being_ordered()
    {
        var chain = new ChainOptions { Limits = ChainOptions.Default.Limits with { HistoryQuota = 1 << 30 } };
        await using var cluster = await TestCluster.CreateAsync<Metronome>(new() { Chain = chain, Replicas = 1, Authorities = ["alpha"] });
        var client = new TypedClient(cluster.As("alpha"));
        await client.SendAsync(new Do());

        // A busy machine can delay a tick beyond the wait.
        await Eventually.Holds(async () =>
        {
            var began = DateTimeOffset.UtcNow;
            byte[] query = [(byte)RequestKind.Query, .. Call(nameof(AskTime), "{}")];
            if (await client.Client.TryQueryLatestAsync(query) is not { } answer)
                return false;
            Assert.True(System.Text.Json.JsonSerializer.Deserialize<DateTimeOffset>(answer.Result.Span[1..]) > began);
            return true;
        });
    }

    private string? TryRead(string name, CommandContext next)
    {
        var result = new ArrayBufferWriter<byte>();
        return ((ITimedMachine)_kitchen).TryRead(next, [(byte)RequestKind.Query, .. Call(name, "{}")], result)
            ? Encoding.UTF8.GetString(result.WrittenSpan[1..])
            : null;
    }

    public sealed record AskTime : IQuery<DateTimeOffset>;

    /// <summary>A timer is always due.</summary>
    public sealed class Metronome : TypedStateMachine
    {
        private readonly Table<int, DateTimeOffset> _next = new("next");

        public string Apply(Do command)
        {
            Schedule(_next[0] = Now.AddMilliseconds(1), command);
            return "set";
        }

        public DateTimeOffset Query(AskTime query) => _next[0];
    }

    public sealed class Kitchen : TypedStateMachine
    {
        public static TimeSpan Period => TimeSpan.FromHours(1);

        public string Apply(Do command)
        {
            Schedule(Now + Period, command);
            return "set";
        }

        public string Query(Ask query) => Caller?.Name ?? "nobody";

        public DateTimeOffset Query(AskTime query) => Now;
    }
}
