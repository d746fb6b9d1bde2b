using HotStuff.Crypto;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

public sealed class DivergenceTests
{
    [Fact]
    public void A_write_that_changes_nothing_is_no_divergence()
    {
        Assert.Equal(ChecksumOf(_ => 0), ChecksumOf(rows => rows[1] = 1));
        Assert.Equal(ChecksumOf(_ => 0), ChecksumOf(rows => rows.Remove(rows[2] = 2)));
        Assert.NotEqual(ChecksumOf(_ => 0), ChecksumOf(rows => rows[1] = 2));

        static uint ChecksumOf(Func<Table<int, int>, object?> second)
        {
            var commands = new Queue<Func<Table<int, int>, object?>>([rows => rows[1] = 1, second]);
            var machine = new OneTable<int, int>(rows => commands.Dequeue()(rows));
            machine.Run(Machines.Command(1, "Do", "{}"));
            machine.Run(Machines.Command(2, "Do", "{}"));
            return ((IStoredMachine)machine).TakeWritesChecksum();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_writes_another_row_reports_it_and_a_restart_with_the_right_program_repairs_its_state_on_disk()
    {
        var odd = 1;
        await using var cluster = await TestCluster.CreateAsync<Machine>(new TestClusterOptions
        {
            Chain = ChainOptions.Default,
            Configure = (replica, host) =>
            {
                host.Configuration["HotStuff:State:Store"] = replica == 1 ? "disk" : "memory";
                host.Services.AddSingleton(new Quirk(replica == odd ? 1 : 0));
            },
        });
        var options = new ClientOptions { Genesis = Genesis.Load(cluster.GenesisFile) };

        await new TypedClient(cluster.Client).SendAsync(new Write());
        await Eventually.Holds(async () => await DivergedAsync() == "r1");

        odd = -1;
        await cluster.StartAsync(1);
        await cluster.WhenSameStateAsync();
        Assert.Equal("", await DivergedAsync());

        async Task<string> DivergedAsync() => string.Concat(
            (await HotStuffClient.AskStatusAsync(options, includeDigest: false, TimeSpan.FromSeconds(5))).Replicas
                .Where(status => status?.DivergedAt is not null).Select(status => status!.Replica));
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData("disk", true)]
    [InlineData("memory", false)]
    public async Task A_replica_with_a_wrong_row_fetches_the_first_certified_state_and_then_computes_the_same_checkpoints(string store, bool isPaged)
    {
        var services = new Hosting.ReplicaService[4];
        await using var cluster = await TestCluster.CreateAsync<Machine>(new TestClusterOptions
        {
            Chain = ChainOptions.Default,
            Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 16, PagedCheckpoints = isPaged },
            Configure = (replica, host) =>
            {
                host.Configuration["HotStuff:State:Store"] = store;
                host.Services.AddSingleton(provider =>
                {
                    services[replica] = provider.GetRequiredService<Hosting.ReplicaService>();
                    return new Quirk(replica == 1 ? 1 : 0);
                });
            },
        });
        var (client, odd) = (new TypedClient(cluster.Client), services[1].Replica!.Node);

        await client.SendAsync(new Write());
        foreach (var checkpoint in new[] { 16, 32 })
        {
            await Eventually.Holds(async () => (await cluster.Client.SubmitAsync(Envelope.Tick)).Height.Number >= checkpoint);
            await Eventually.Holds(async () => (await StatusAsync()).Checkpoint.Number >= checkpoint);
            await cluster.WhenSameStateAsync();
        }

        Assert.Equal(1, odd.Counters.StatesDiscarded);
        Assert.Null((await StatusAsync()).DivergedAt);
        await cluster.StartAsync(1);
        await cluster.WhenSameStateAsync();

        async Task<NodeStatus> StatusAsync() => (await odd.ReportAsync(withDigest: false, CancellationToken.None)).Status;
    }

    public sealed record Quirk(int Value);

    public sealed record Write : ICommand<bool>;

    public sealed class Machine(Quirk quirk) : TypedStateMachine
    {
        private readonly Table<int, int> _rows = new("rows");

        public bool Apply(Write command) => (_rows[1] = quirk.Value) >= 0;
    }
}
