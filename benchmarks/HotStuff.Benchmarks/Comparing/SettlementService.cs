using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace HotStuff.Benchmarks;

/// <summary>
/// Four companies that run samples/Settlement as docs/deploy/several-owners.md says, with grants, TLS, signers and archives.
/// Each pays the next one through its own web API, with a request identifier, and gets a receipt.
/// </summary>
internal sealed class SettlementService(ComparisonOptions options, CancellationToken cancellation) : IDisposable
{
    private static readonly string[] Companies = ["a", "b", "c", "d"];

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string _token = RandomNumberGenerator.GetHexString(64, lowercase: true);
    private readonly List<string> _ids = [];

    public Servers Servers { get; } = new(cancellation);

    public async Task StartAsync()
    {
        foreach (var (i, name) in Companies.Index())
        {
            await Servers.RunAsync(options.Tool, $"member create {name} --host 127.0.0.1 --base-port {options.Ports + (2 * i)} --authority", name);
            _ids.Add((string)JsonNode.Parse(await File.ReadAllTextAsync(Servers.PathOf(MemberFile(name)), cancellation))!["authority"]!);
        }

        var files = string.Join(' ', Companies.Select(MemberFile));
        await Servers.RunAsync(options.Tool, $"member assemble {files} --chain settlement --machine settlement --state-machine-version 3");
        foreach (var (i, name) in Companies.Index())
            await StartAsync(i, name);
        foreach (var (i, id) in _ids.Index())
            await Servers.UntilAsync(() => PostAsync(i + 1, "limits", new { Debtor = id, Cents = int.MaxValue }));
    }

    public Task PayAsync(int caller) => PostAsync(caller, "payments", new { Payee = _ids[(caller + 1) % _ids.Count], Cents = 1 });

    public void Dispose()
    {
        _http.Dispose();
        Servers.Dispose();
    }

    private static string MemberFile(string name) => $"{name}/{name}.member.json";

    private async Task StartAsync(int replica, string name)
    {
        var (program, machine) = (Path.GetFullPath(Path.Combine(options.Settlement, "Settlement")), $"{name}/production/127.0.0.1");
        File.Copy(Servers.PathOf("genesis.json"), Servers.PathOf($"{name}/genesis.json"));
        await Servers.RunAsync(options.Tool, $"member check genesis.json", name);
        await Servers.RunAsync(
            options.Tool,
            $"provision --genesis genesis.json --key replica-{replica}.key --authority authority.key --signers --program /opt/settlement",
            name);
        await File.WriteAllTextAsync(Servers.PathOf($"{machine}/node/api.token"), _token, cancellation);
        await File.AppendAllTextAsync(Servers.PathOf($"{machine}/node/replica.conf"), "hotstuff.archive-directory = archive\n", cancellation);
        Servers.Start(options.Tool, $"signer @signer.options", $"{machine}/signer");
        Servers.Start(program, $"--urls {At(replica)}", $"{machine}/node");
    }

    private async Task PostAsync<T>(int caller, string path, T body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, At(caller, path)) { Content = JsonContent.Create(body) };
        request.Headers.Authorization = new("Bearer", _token);
        request.Headers.Add("Idempotency-Key", Guid.NewGuid().ToString());
        await request.Content.LoadIntoBufferAsync(cancellation);
        using var response = await _http.SendAsync(request, cancellation);
        response.EnsureSuccessStatusCode();
    }

    private Uri At(int caller, string path = "") =>
        new UriBuilder("http", "127.0.0.1", options.Ports + 500 + (caller % Companies.Length), path).Uri;
}
