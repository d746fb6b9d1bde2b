using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Hosting.Tests.Support;
using HotStuff.Operator;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using CommandResult = HotStuff.Operator.CommandResult;

namespace HotStuff.Hosting.Tests;

/// <summary>Operator commands for a replica inside an application.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class OperatorPortTests : IDisposable
{
    private readonly TestChain _chain = new();

    private int Port => _chain.Genesis.Validators[0].Address.Ports.Command;

    public void Dispose() => _chain.Dispose();

    [Fact]
    public async Task A_service_starts_although_its_default_command_port_is_in_use_and_logs_what_to_set()
    {
        using var other = new TcpListener(IPAddress.Loopback, Port);
        other.Start();

        using var host = NewHost();
        await host.StartAsync();

        Assert.Equal(5, await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 5));
        Assert.Contains(
            host.Services.GetRequiredService<LogLines>().All,
            line => line.Level == LogLevel.Warning && line.Text.Contains("set HotStuff:Commands:Port", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_service_requires_the_token_in_its_data_directory_and_never_logs_it()
    {
        using var host = NewHost();
        await host.StartAsync();
        IOperatedNode node = host.Services.GetRequiredService<ReplicaService>().Replica!.Node;
        var token = await File.ReadAllTextAsync(Path.Combine(node.DataDirectory!, "commands.token"));

        await using var client = await CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", Port, token));

        await Assert.ThrowsAsync<CommandConnectionException>(() => CommandClient.ConnectAsync(new("127.0.0.1", Port, "a-guess")));
        Assert.DoesNotContain(host.Services.GetRequiredService<LogLines>().All, line => line.Text.Contains(token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_replica_finishes_its_stop_although_the_hosts_shutdown_timeout_is_used_up()
    {
        using var host = NewHost();
        await host.StartAsync();
        var service = host.Services.GetRequiredService<ReplicaService>();

        await service.StopAsync(new CancellationToken(canceled: true));

        Assert.True(service.Replica!.Node.WhenStopped.IsCompleted);
    }

    [Fact]
    public async Task A_service_does_not_start_without_the_command_port_that_its_settings_name()
    {
        using var other = new TcpListener(IPAddress.Loopback, Port);
        other.Start();
        using var host = NewHost(Port);

        var problem = await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync());

        Assert.StartsWith("HotStuff:Commands:Port: ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_hierarchy_shows_the_four_actors_by_their_roles_and_its_json_has_only_paths()
    {
        using var host = NewHost();
        await host.StartAsync();

        var result = await AskAsync("actor hierarchy -s /user");

        var roles = ResultText.Lines(result).Select(CommandWords.Split).Where(words => words.Count > 1);
        Assert.Equal(
            ["consensus consensus:", "gateway gateway:", "pacemaker pacemaker:", "replica crypto:"],
            roles.Select(words => $"{words[0].Split('/')[^1]} {words[1]}"));
        Assert.Contains("akka://hotstuff/user/replica", result.Data.AsArray().GetValues<string>());
    }

    [Fact]
    public async Task A_node_whose_management_cluster_is_off_advises_only_a_command_that_works()
    {
        using var host = NewHost();
        await host.StartAsync();

        foreach (var command in (string[])["cluster show", "cluster join"])
        {
            var problem = await Assert.ThrowsAsync<CommandProblemException>(() => AskAsync(command));
            Assert.Contains("because hotstuff.ops.enabled is off", problem.Message, StringComparison.Ordinal);
            await AskAsync(problem.Message.Split('\'')[1]);
        }
    }

    [Fact]
    public async Task The_actors_and_palettes_of_the_application_are_served_too()
    {
        using var system = ActorSystem.Create("shop", "akka { stdout-loglevel = OFF, loglevel = OFF }");
        system.ActorOf(Props.Empty, "cart");
        using var host = NewHost(services: services => services.AddSingleton(system).AddSingleton<ICommandPalette>(new ShopPalette()));
        await host.StartAsync();

        Assert.Contains("akka://shop/user/cart", ResultText.Lines(await AskAsync("actor hierarchy")));
        Assert.Equal(["open"], ResultText.Lines(await AskAsync("shop status")));
    }

    [Fact]
    public async Task A_later_service_commits_while_the_command_port_is_opening_and_the_hosts_start_waits_for_both()
    {
        var committed = new TaskCompletionSource();
        using var host = NewHost(services: services => services
            .AddSingleton<ICommandPalette>(_ => committed.Task.Wait(Eventually.Deadline) ? new ShopPalette() : throw new TimeoutException())
            .AddHostedService(provider => new FirstCommand(provider.GetRequiredService<IHotStuffClient>(), committed)));

        await host.StartAsync();

        Assert.Equal(["open"], ResultText.Lines(await AskAsync("shop status")));
    }

    [Fact]
    public async Task A_port_that_fails_after_the_replica_has_started_fails_the_hosts_start_and_stops_the_replica()
    {
        using var host = NewHost(Port, services => services.AddSingleton<ICommandPalette>(_ => throw new SettingsException("no palette")));

        Assert.Equal("no palette", (await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync())).Message);

        Assert.True(host.Services.GetRequiredService<ReplicaService>().Replica!.Node.WhenStopped.IsCompleted);
    }

    private IHost NewHost(int port = 0, Action<IServiceCollection>? services = null)
    {
        var settings = _chain.Settings();
        settings["HotStuff:Commands:Enabled"] = "on";
        settings["HotStuff:Commands:Port"] = $"{port}";
        return _chain.Host(settings, services);
    }

    private async Task<CommandResult> AskAsync(string command)
    {
        await using var client = await CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", Port));
        return (await client.RunAsync(CommandWords.Split(command), _ => { }))!;
    }

    private sealed class FirstCommand(IHotStuffClient client, TaskCompletionSource committed) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await Counter.AddAsync(client, 1);
            committed.SetResult();
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class ShopPalette : ICommandPalette
    {
        public string Name => "shop";

        public string Description => "The shop";

        public IReadOnlyList<OperatorCommand> Commands { get; } =
            [OperatorPalettes.Command("status", "Shows whether the shop is open", _ => CommandResult.Line("open"))];
    }
}
