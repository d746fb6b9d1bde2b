using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace HotStuff.PrivateValues.Tests;

/// <summary>One member's folder, and its process of tests/Depot.</summary>
internal sealed class DepotMember(string root, string name, int replica) : IDisposable
{
    public static readonly string Service = Path.Combine(Checkout.OutputOf("tests/Depot"), "Depot.dll");

    private static readonly string[] Granted = ["--HotStuffClient:ClientKeyFile=client.key", "--HotStuffClient:GrantFile=client.grant"];

    private readonly string _folder = Directory.CreateDirectory(Path.Combine(root, name)).FullName;
    private readonly ConcurrentQueue<string> _log = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(10) };
    private TestProcess? _process;
    private string _address = "";
    private string? _clientKey;

    public string Name => name;

    public string KeyFile => $"replica-{replica}.key";

    public string Log => string.Join('\n', _log);

    public string PathOf(string file) => Path.Combine(_folder, file);

    public bool Holds(string marker) => Marker.FilesWith(marker, PathOf("data-private")).Length > 0;

    public Task<string> CreateKeyAsync(string file) => GrantCommands.CreateKeyAsync(PathOf(file));

    public async Task GrantAsync(string authorityFile)
    {
        _clientKey ??= await CreateKeyAsync("client.key");
        await GrantCommands.GrantAsync(_clientKey, PathOf(authorityFile), PathOf("genesis.json"), PathOf("client.grant"));
    }

    public async Task StartAsync(params string[] settings)
    {
        string[] arguments =
        [
            Service, "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Microsoft.AspNetCore=Warning", $"--HotStuff:KeyFile={KeyFile}",
            "--HotStuff:Ops:Enabled=false", "--HotStuff:DataDirectory=data", "--HotStuff:ArchiveDirectory=archive",
            .. File.Exists(PathOf("client.grant")) ? Granted : [], .. settings,
            $"--HotStuffPrivateValues:BackupDirectory={Directory.CreateDirectory(PathOf("backup-private")).FullName}",
        ];
        var earlierLines = _log.Count;
        _process = TestProcess.Start(new ProcessStartInfo("dotnet", arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Eventually.Holds(() => Listening() is not null || _process.HasExited);
        Assert.False(_process.HasExited, Log);
        _address = Listening()!.Split(' ')[^1];

        string? Listening() => _log.Skip(earlierLines).FirstOrDefault(line => line.Contains("Now listening on: ", StringComparison.Ordinal));
    }

    public void Kill()
    {
        _process?.Dispose();
        _process = null;
    }

    /// <summary>Sends Ctrl-C, and saves the output of all runs.</summary>
    public async Task StopAsync()
    {
        _process!.Signal(2);
        await _process.WaitForExitAsync().Soon();
        Assert.Equal(0, _process.ExitCode);
        await File.WriteAllTextAsync(PathOf("log"), Log);
    }

    /// <summary>Repeats the request while the chain or the value is unavailable.</summary>
    public async Task<string> CallAsync(HttpMethod method, string path, HttpStatusCode expected = HttpStatusCode.OK)
    {
        var (status, text) = (expected, "");
        await Eventually.Holds(
            async () => ((status, text) = await TryCallAsync(method, path)).status != HttpStatusCode.ServiceUnavailable,
            $"{name}: {method} {path}");
        Assert.True(status == expected, $"{name}: {method} {path}: {status} {text}");
        return text;
    }

    public async Task<(HttpStatusCode Status, string Text)> TryCallAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"{_address}/{path}");
        using var response = await _http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task<string> OnChainAsync(params string[] arguments) => RunAsync([.. arguments, "--genesis", "genesis.json"]);

    public async Task<string> RunAsync(params string[] arguments) => (await TryRunAsync(arguments)).Succeeded();

    public async Task<ProcessResult> TryRunAsync(params string[] arguments)
    {
        using var process = new SampleProcess(HotStuffProcess.Program, _folder, arguments);
        return await process.EndAsync();
    }

    public void Dispose()
    {
        Kill();
        _http.Dispose();
    }
}
