using Akka.Configuration;
using Akka.Event;
using HotStuff.Crypto;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class GrantTests
{
    [Fact]
    public async Task The_plugin_warns_weeks_before_its_grant_expires()
    {
        using var files = new TemporaryDirectory();
        var key = await GrantCommands.CreateKeyAsync(files.File("key"));
        var (genesis, _) = KeyGenerator.Create("shop", 1, new() { Limits = ChainOptions.Default.Limits with { Authorities = new([key]) } });
        genesis.Save(files.File("genesis"));
        await GrantCommands.GrantAsync(key, files.File("key"), files.File("genesis"), files.File("grant"), $"{DateTime.UtcNow.AddDays(25):yyyy-MM-dd}");
        var folder = files.Path.Replace('\\', '/');
        using var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
            akka.persistence.hotstuff {
              genesis-file = "{{folder}}/genesis"
              client-key-file = "{{folder}}/key"
              grant-file = "{{folder}}/grant"
            }
            """).WithFallback(HotStuffPersistence.DefaultConfiguration));
        using var inbox = Inbox.Create(system);
        system.EventStream.Subscribe(inbox.Receiver, typeof(Warning));

        _ = StoreClient.Of(system).Client;

        Assert.Contains("the grant expires on", $"{await inbox.ReceiveAsync(Eventually.Deadline)}", StringComparison.Ordinal);
    }
}
