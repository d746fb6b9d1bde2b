namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class CommandLineTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_event_store_on_disk_is_remembered_backed_up_inspected_audited_and_restored()
    {
        const string Node = "node --genesis @genesis.json --key @replica-0.key";
        try
        {
            (await RunAsync($"up --dir @ --machine events --replicas 1 --state disk --base-port {FreePorts.BasePort(1)}")).Succeeded();
            await using (var app = App.Of(_folder.File("genesis.json")))
            {
                var entity = await app.RecoverAsync("a");
                await entity.PersistAsync("deleted");
                await entity.RunAsync(actor => actor.SaveSnapshot(new byte[200_000]));
                await entity.RunAsync(actor => actor.DeleteMessages(1));
                await entity.PersistAsync("greeting");
            }

            Assert.Contains("has events", (await RunAsync("up --dir @ --machine kv")).FailedWith(2));
            (await RunAsync("down --dir @")).Succeeded();
            // Only the data directory names the state machine now.
            await File.WriteAllTextAsync(_folder.File("node.conf"), $"hotstuff {{ state.store = disk, archive-directory = {HoconPath.Quote(_folder.File("archive"))} }}");
            (await RunAsync("up --dir @")).Succeeded();
            await using (var app = App.Of(_folder.File("genesis.json")))
                Assert.True(await app.RecoverAsync("a") is { Snapshot: byte[] { Length: 200_000 }, Events: ["greeting"] });
            (await RunAsync("backup @backup --genesis @genesis.json --key @replica-0.key")).Succeeded();
            (await RunAsync("restore @backup --genesis @genesis.json --data @restored --machine events")).Succeeded();
        }
        finally
        {
            await RunAsync("down --dir @");
        }

        Assert.Contains("greeting", (await RunAsync("inspect @backup --genesis @genesis.json --machine events --json rows entries")).Succeeded());
        (await RunAsync("audit @archive --genesis @genesis.json --machine events --export @commands")).Succeeded();
        Assert.Contains("ReplaceSnapshot", await File.ReadAllTextAsync(_folder.File("commands")));
        Assert.Contains("with --machine events", (await RunAsync($"{Node} --data @restored --machine kv")).FailedWith(2));
        File.Delete(_folder.File("restored/machine"));
        Assert.Contains("with --machine kv", (await RunAsync($"{Node} --data @restored --machine events")).FailedWith(2));
    }

    [Fact]
    public async Task Provision_writes_the_machine_into_the_settings()
    {
        (await RunAsync("provision --hosts 127.0.0.1 --out @out --machine events")).Succeeded();

        var settings = Directory.GetFiles(_folder.File("out/127.0.0.1/node"), "*.conf").Single();
        Assert.Contains("\n  machine = events\n", await File.ReadAllTextAsync(settings));
    }

    /// <summary>A word that begins with @ is a path in the test's folder.</summary>
    private Task<ProcessResult> RunAsync(string line) =>
        HotStuffProcess.RunAsync(Eventually.Deadline, [.. line.Split(' ').Select(word => word[0] == '@' ? _folder.File(word[1..]) : word)]);
}
