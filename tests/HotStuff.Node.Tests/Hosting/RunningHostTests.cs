using HotStuff.Crypto;
using HotStuff.Hosting.Tests.Support;
using HotStuff.Signer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting.Tests;

/// <summary>A host with a replica and a client, from its start to its end.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class RunningHostTests : IDisposable
{
    private readonly TestChain _chain = new();

    public void Dispose() => _chain.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task Executed_commands_survive_a_restart_of_the_host()
    {
        foreach (var expected in (long[])[5, 10])
        {
            using var host = _chain.Host();
            await host.StartAsync();
            Assert.Equal(expected, await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 5));
            await host.StopAsync();
        }
    }

    [Fact]
    public async Task The_client_finds_replicas_that_have_left_the_addresses_in_the_genesis_file()
    {
        var moved = _chain.Genesis.Validators[0] with { Address = PortPlan.From(FreePorts.BasePort(1)).Local(0) };
        NextEpoch next;
        using (var signer = ReplicaKeyFile.Load(_chain.KeyFile(0), _chain.Genesis))
            next = NextEpoch.Draft(EpochConfiguration.Of(_chain.Genesis), [moved]).Approve(signer);
        using (var before = _chain.Host())
        {
            await before.StartAsync();
            var node = before.Services.GetRequiredService<ReplicaService>().Replica!.Node;
            await Eventually.Holds(() => node.Propose(next) is null);
            await Eventually.Holds(() => node.Configuration.Epoch == next.Configuration.Epoch);
            await before.StopAsync();
        }

        using var host = _chain.Host();
        await host.StartAsync();

        Assert.Equal(5, await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 5));
        await host.StopAsync();
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_host_with_a_signer_is_disposed_without_an_exception()
    {
        var socket = _chain.File("signer.sock");
        var options = new SignerOptions(_chain.Genesis, _chain.KeyFile(0), _chain.File("record"), new SignerAddress.Local(socket), null);
        using var signer = SignerServer.Start(options, _ => { });
        var settings = _chain.Settings();
        settings["HotStuff:Signer:Address"] = $"unix:{socket}";
        var host = _chain.Host(settings);
        await host.StartAsync();
        Assert.Equal(5, await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 5));
        await host.StopAsync();

        Assert.Null(Record.Exception(host.Dispose));
    }

    [Fact]
    public async Task A_replica_that_fails_stops_its_host_and_the_process_ends_with_exit_code_1()
    {
        var before = Environment.ExitCode;
        using var host = _chain.Host();
        await host.StartAsync();

        var cursed = Counter.CurseAsync(host.Services.GetRequiredService<IHotStuffClient>());
        await host.WaitForShutdownAsync().WaitAsync(TestChain.Bound);

        var exitCode = Environment.ExitCode;
        Environment.ExitCode = before;
        Assert.Equal(1, exitCode);
        var log = host.Services.GetRequiredService<LogLines>();
        var lines = log.All;
        Assert.Contains(Counter.Complaint, Assert.Single(lines, line => line.Level == LogLevel.Critical).Text, StringComparison.Ordinal);
        Assert.Contains(lines, line => line.Exception?.ToString().Contains(Counter.Complaint, StringComparison.Ordinal) == true);
        host.Dispose();
        Assert.Matches("^replica r0 stopped: executor stopped: .*See \"The state machine throws\"", log.All.Last(line => line.Level > LogLevel.Debug).Text);
        await Assert.ThrowsAsync<HotStuffClientException>(() => cursed.WaitAsync(TestChain.Bound));
    }

    [Fact]
    public async Task A_replica_that_fails_while_it_executes_its_stored_blocks_never_says_that_it_is_ready()
    {
        var before = Environment.ExitCode;
        Task cursed;
        using (var first = _chain.Host())
        {
            await first.StartAsync();
            cursed = Counter.CurseAsync(first.Services.GetRequiredService<IHotStuffClient>());
            await first.WaitForShutdownAsync().WaitAsync(TestChain.Bound);
        }

        await Assert.ThrowsAsync<HotStuffClientException>(() => cursed.WaitAsync(TestChain.Bound));
        using var second = _chain.Host();
        var log = second.Services.GetRequiredService<LogLines>();

        await second.StartAsync();
        await second.WaitForShutdownAsync().WaitAsync(TestChain.Bound);

        Environment.ExitCode = before;
        Assert.Contains(Counter.Complaint, Assert.Single(log.All, line => line.Level == LogLevel.Critical).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(log.All, line => line.Text.StartsWith("ready: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_second_host_with_the_same_key_does_not_start()
    {
        using var first = _chain.Host();
        await first.StartAsync();
        using var second = _chain.Host();

        var refusal = await Assert.ThrowsAsync<ConfigurationProblemException>(() => second.StartAsync());

        Assert.Contains("uses this key", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, await Counter.AddAsync(first.Services.GetRequiredService<IHotStuffClient>(), 1));
        await first.StopAsync();
    }

    [Fact]
    public async Task Disposing_a_running_host_releases_its_key_lock()
    {
        using (var first = _chain.Host())
            await first.StartAsync();
        using var second = _chain.Host();

        await second.StartAsync();

        await second.StopAsync();
    }

    [Fact]
    public void A_host_has_one_replica()
    {
        var services = new ServiceCollection().AddHotStuffReplica<Counter>();

        Assert.Throws<InvalidOperationException>(() => services.AddHotStuffReplica<Counter>());
    }

    [Fact]
    public async Task An_application_is_tested_with_a_client_that_needs_no_replica()
    {
        var services = new ServiceCollection().AddSingleton<IHotStuffClient>(new InMemoryClient(new Counter())).BuildServiceProvider();

        Assert.Equal(3, await Counter.AddAsync(services.GetRequiredService<IHotStuffClient>(), 3));
        await services.DisposeAsync();
    }
}
