using System.Net;
using System.Text;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;
using Invoices;
using Microsoft.Data.Sqlite;
using PrivateValues;
using Xunit.Abstractions;

namespace HotStuff.Samples.Tests;

/// <summary>Four processes of samples/Invoices. Alpha sends all invoices, gamma is sometimes offline, and delta is never a party.</summary>
[Trait("Run", "long")]
public sealed class InvoiceConsortiumTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string _secret = Marker.New();
    private readonly string _reference = Marker.New();
    private readonly DateTimeOffset _eraseAt = DateTimeOffset.UtcNow.AddDays(30);
    private readonly InvoiceMember[] _members;
    private readonly ITestOutputHelper _output;

    public InvoiceConsortiumTests(ITestOutputHelper output)
    {
        _output = output;
        _members = [.. new[] { "alpha", "beta", "delta", "gamma" }.Select((name, i) => new InvoiceMember(_directory.Path, name, i))];
    }

    private InvoiceMember Alpha => _members[0];

    private InvoiceMember Beta => _members[1];

    private InvoiceMember Delta => _members[2];

    private InvoiceMember Gamma => _members[3];

    public void Dispose()
    {
        foreach (var member in _members)
        {
            member.Dispose();
            foreach (var line in member.Log.Split('\n').Where(line => line.Contains("Private values", StringComparison.Ordinal)).Distinct())
                _output.WriteLine($"{member.Name}: {line.Trim()}");
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task Documents_stay_private_and_erasable_through_a_key_replacement_and_a_restore()
    {
        await FoundAsync();
        var kept = await DeliverAsync(Beta);
        await CheckDenialAlterationAndErasureAsync(kept);

        await ReplaceKeysAsync();
        await LoseAnErasureAndARegistrationAsync();

        await CheckDenialAlterationAndErasureAsync(kept);
        await ReceiveAsync(Beta, kept);
        await Eventually.Holds(async () => (await RowAsync(kept)).Undelivered.IsEmpty);
        await Beta.CallAsync(HttpMethod.Post, $"alpha/{kept}/payment");
        await Delta.OnChainAsync("backup", "tuesday.backup", "--key", Delta.KeyFile);
        await AllAsync(member => member.StopAsync());
        await Delta.OnChainAsync("audit", "archive", "--program", InvoiceMember.Service, "--export", "commands.jsonl");

        Assert.Equal(["alpha/private/values.db", "beta/private/values.db"], Marker.FilesWith(_secret, _directory.Path));
        // The same search finds public data in all of these places.
        string[] places =
        [
            "delta/monday.backup", "delta/tuesday.backup", "delta/commands.jsonl",
            .. from member in _members from folder in new[] { "data", "lost-data", "archive" } select $"{member.Name}/{folder}/",
        ];
        var found = Marker.FilesWith(_reference, _directory.Path);
        Assert.All(places, place => Assert.Contains(found, file => file.StartsWith(place, StringComparison.Ordinal)));
        Assert.Contains("alpha/log", Marker.FilesWith($"{kept}", _directory.Path));
        Assert.Contains(nameof(PayInvoice), await File.ReadAllTextAsync(Delta.PathOf("commands.jsonl")), StringComparison.Ordinal);
    }

    private async Task CheckDenialAlterationAndErasureAsync(Guid betas)
    {
        var (erased, altered) = (await DeliverAsync(Gamma), Guid.NewGuid());
        await Delta.CallAsync(HttpMethod.Get, $"alpha/{erased}/document", HttpStatusCode.Forbidden);
        Gamma.Kill();
        await FetchAsGammaAsync(allowed: erased, denied: betas);
        await SendAsync(Gamma, altered);
        Alter(altered);
        await Alpha.CallAsync(HttpMethod.Delete, $"{erased}/document");
        Assert.True(Gamma.Holds(DocumentOf(erased)));

        await Gamma.StartAsync();

        await CheckErasedAsync(erased);
        await Eventually.Holds(() => Gamma.Log.Contains($"{altered} does not match its commitment", StringComparison.Ordinal));
        Assert.False(Gamma.Holds(_secret));
        await Gamma.CallAsync(HttpMethod.Post, $"alpha/{altered}/payment", HttpStatusCode.Conflict);
        await Alpha.CallAsync(HttpMethod.Delete, $"{altered}/document");
    }

    private async Task LoseAnErasureAndARegistrationAsync()
    {
        var erased = await DeliverAsync(Gamma);
        await Delta.OnChainAsync("backup", "monday.backup", "--key", Delta.KeyFile);
        var lost = await DeliverAsync(Beta);
        var commitment = (await RowAsync(lost)).Commitment;
        Gamma.Kill();
        await Alpha.CallAsync(HttpMethod.Delete, $"{erased}/document");
        Array.ForEach(_members, member => member.Kill());
        Assert.True(Gamma.Holds(DocumentOf(erased)) && Beta.Holds(DocumentOf(lost)));

        var backup = Delta.PathOf("monday.backup");
        Array.ForEach(_members, member => Directory.Move(member.PathOf("data"), member.PathOf("lost-data")));
        await AllAsync(member => member.OnChainAsync("restore", backup, "--data", "data", "--lost-chain"));
        var file = Alpha.PathOf("epoch-2.json");
        await Alpha.OnChainAsync(["epoch", "salvage", "--backup", backup, .. _members.SelectMany(Restored)]);
        foreach (var member in new[] { Alpha, Beta, Gamma })
            await member.OnChainAsync(["epoch", "approve", file, "--key", member.KeyFile, .. Restored(member), "--yes"]);
        await AllAsync(member => member.OnChainAsync("restore", "--salvage", file, "--data", "data"));
        await AllAsync(member => member.StartAsync());

        await CheckErasedAsync(erased);
        await Beta.CallAsync(HttpMethod.Get, $"alpha/{lost}/document", HttpStatusCode.NotFound);
        await Eventually.Holds(() => !Beta.Holds(DocumentOf(lost)));
        await SendAsync(Beta, lost);
        await ReceiveAsync(Beta, lost);
        Assert.Equal(commitment, (await RowAsync(lost)).Commitment);

        static string[] Restored(InvoiceMember member) => ["--restored", File.ReadAllText(member.PathOf("data/restore.id")).Trim()];
    }

    private async Task FoundAsync()
    {
        await AllAsync(member => member.RunAsync(
            "member", "create", member.Name, "--host", "127.0.0.1", "--authority", "--base-port", $"{FreePorts.BasePort(2)}"));
        var files = _members.Select(member => member.PathOf($"{member.Name}.member.json"));
        await Alpha.RunAsync(["member", "assemble", .. files, "--chain", "invoices", "--machine", "invoices", "--state-machine-version", "1"]);
        foreach (var member in _members[1..])
            File.Copy(Alpha.PathOf("genesis.json"), member.PathOf("genesis.json"));
        await AllAsync(async member =>
        {
            await member.RunAsync("member", "check", "genesis.json");
            await member.GrantAsync("authority.key");
            await member.StartAsync();
        });
    }

    // A sender's key and a reader's key.
    private async Task ReplaceKeysAsync()
    {
        await Alpha.OnChainAsync(
            "epoch", "draft",
            "--replace-authority", $"alpha={await Alpha.CreateKeyAsync("new.key")}", "--replace-authority", $"gamma={await Gamma.CreateKeyAsync("new.key")}");
        await ApproveAsync("epoch-1.json");
        await Alpha.GrantAsync("new.key");
        await Gamma.GrantAsync("new.key");
        await Alpha.OnChainAsync("epoch", "submit", "epoch-1.json");
        // Commands are denied until a host has switched to its new grant.
        await AllAsync(member => Eventually.Holds(async () =>
            (await member.TryCallAsync(HttpMethod.Post, $"alpha/{Guid.Empty}/payment")).Status == HttpStatusCode.NotFound));
    }

    private async Task ApproveAsync(string file)
    {
        foreach (var member in new[] { Alpha, Beta, Gamma })
            await member.OnChainAsync("epoch", "approve", Alpha.PathOf(file), "--key", member.KeyFile, "--yes");
    }

    /// <summary>Asks alpha's server directly, as a member with a program of its own could.</summary>
    private async Task FetchAsGammaAsync(Guid allowed, Guid denied)
    {
        using var credentials = ClientCredentials.Load(Gamma.PathOf("client.key"), Gamma.PathOf("client.grant"));
        await using var client = new ReconnectingClient(
            new ClientOptions { Genesis = Genesis.Load(Gamma.PathOf("genesis.json")), Credentials = credentials });
        var chain = new TypedClient(client) { Patience = Eventually.Deadline };
        var contacts = (await chain.ReadAsync(new GetPeers())).Peers.ToDictionary(peer => peer.Name, peer => peer.Contact!);
        using var tls = new PeerTls();
        await chain.SendAsync(new PublishContact(contacts["gamma"] with { Fingerprint = tls.Fingerprint }));
        using var http = tls.CreateClient("127.0.0.1", contacts["alpha"]);

        await Eventually.Holds(async () => await Record.ExceptionAsync(() => http.GetByteArrayAsync($"{allowed}")) is null);
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetByteArrayAsync($"{denied}"));
        Assert.Equal(HttpStatusCode.Forbidden, failure.StatusCode);
    }

    private void Alter(Guid id)
    {
        using var database = new SqliteConnection($"Data Source={Alpha.PathOf("private/values.db")};Pooling=false");
        database.Open();
        using var update = new SqliteCommand("PRAGMA secure_delete = ON; UPDATE copies SET bytes = $bytes WHERE id = $id", database);
        update.Parameters.AddWithValue("$id", id);
        update.Parameters.AddWithValue("$bytes", SaltedValue.Create(Encoding.UTF8.GetBytes($"{_secret}-altered")).Bytes);
        Assert.Equal(1, update.ExecuteNonQuery());
    }

    private async Task CheckErasedAsync(Guid id)
    {
        await Eventually.Holds(async () => (await RowAsync(id)).Holders.IsEmpty);
        Assert.DoesNotContain(_members, member => member.Holds(DocumentOf(id)));
        await Gamma.CallAsync(HttpMethod.Get, $"alpha/{id}/document", HttpStatusCode.Gone);
    }

    private async Task<Guid> DeliverAsync(InvoiceMember payer)
    {
        var id = Guid.NewGuid();
        await SendAsync(payer, id);
        await ReceiveAsync(payer, id);
        return id;
    }

    private Task<string> SendAsync(InvoiceMember payer, Guid id) =>
        Alpha.CallAsync(HttpMethod.Put, $"{id}", body: new NewInvoice(payer.Name, 2500, _reference, DocumentOf(id), _eraseAt));

    private async Task ReceiveAsync(InvoiceMember payer, Guid id) =>
        Assert.Contains(DocumentOf(id), await payer.CallAsync(HttpMethod.Get, $"alpha/{id}/document"), StringComparison.Ordinal);

    private async Task<ValueRow> RowAsync(Guid id) =>
        JsonSerializer.Deserialize<InvoiceStatus>(await Alpha.CallAsync(HttpMethod.Get, $"alpha/{id}"), JsonSerializerOptions.Web)!.Document;

    private string DocumentOf(Guid id) => $"{_secret}-{id:N}";

    private Task AllAsync(Func<InvoiceMember, Task> action) => Task.WhenAll(_members.Select(action));
}
