using System.Collections.Concurrent;
using System.Diagnostics;
using HotStuff.Host.Tests.Running;

namespace HotStuff.Host.Tests.Compose;

/// <summary>
/// Runs docker/docker-compose.yml without a container engine. A service is a process with the file's command and environment, its host
/// name is a loopback address, and a volume is a folder.
/// </summary>
internal sealed class ComposeProcesses : IDisposable
{
    private readonly IReadOnlyDictionary<string, ComposeService> _services = ComposeService.AllIn("docker/docker-compose.yml");
    private readonly TemporaryDirectory _volumes = new();
    private readonly int _basePort = FreePorts.BasePort();

    public Dictionary<string, TestProcess> Nodes { get; } = new(StringComparer.Ordinal);

    /// <summary>What the nodes have logged since they were ready.</summary>
    public ConcurrentQueue<(string Node, string Line)> Log { get; } = [];

    private int CommandPort => _basePort + 400;

    /// <summary>Like <c>docker compose up</c>.</summary>
    public async Task UpAsync()
    {
        await MakeKeysAsync();
        await StartAsync([.. _services.Keys.Where(name => name != "keys" && _services[name].Profiles.Count == 0)]);
    }

    /// <summary>Like <c>docker compose start</c>. It first kills those of the nodes that are running.</summary>
    public async Task StartAsync(params string[] names)
    {
        foreach (var name in names)
            Nodes.GetValueOrDefault(name)?.Dispose();
        foreach (var name in names)
            Nodes[name] = TestProcess.Start(Describe(name, _services[name].Command));
        foreach (var name in names)
        {
            // Both kinds of node log their process id when all their ports are open.
            await Processes.LineWithAsync(Nodes[name].StandardOutput, $", pid {Nodes[name].Id}");
            _ = ReadLogAsync(name, Nodes[name].StandardOutput);
        }
    }

    /// <summary>Like <c>docker compose run</c>: the line has the service's name, and then its arguments.</summary>
    public Task<ProcessResult> RunAsync(string line)
    {
        var words = line.Split(' ');
        return FinishAsync(Describe(words[0], words[1..]));
    }

    /// <summary>Calls a node as from the host, with a copy of its token.</summary>
    public async Task<string> PbmAsync(string node, string command) => (await TryPbmAsync(node, command)).Succeeded();

    public Task<ProcessResult> TryPbmAsync(string node, string command) =>
        Tool.RunAsync(["pbm", $"{HostOf(node)}:{CommandPort}", "--token-file", TokenOf(node), .. command.Split(' ')]);

    public string HostOf(string service) => $"127.0.0.{_services.Keys.ToList().IndexOf(service) + 2}";

    public void Dispose()
    {
        foreach (var node in Nodes.Values)
            node.Dispose();
        _volumes.Dispose();
    }

    private static async Task<ProcessResult> FinishAsync(ProcessStartInfo info)
    {
        info.RedirectStandardOutput = info.RedirectStandardError = true;
        using var process = TestProcess.Start(info);
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().Soon();
        return new ProcessResult(process.ExitCode, await output, await error);
    }

    private async Task ReadLogAsync(string node, StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line)
            Log.Enqueue((node, line));
    }

    private string TokenOf(string host) => _volumes.File($"keys/tokens/{host}.token");

    private async Task MakeKeysAsync()
    {
        foreach (var volume in _services["keys"].Volumes)
            Directory.CreateDirectory(_volumes.File(volume.Split(':')[0]));
        // Only a container has the user to whom the script hands the files, and the services' host names.
        const string Names = "replica-0,replica-1,replica-2,replica-3";
        var script = $"chown() {{ :; }}\nhotstuff() {{ '{HotStuffProcess.Program}' \"$@\"; }}\n" + Checkout.Read("docker/make-keys")
            .Replace(Names, $"{Translate("keys", Names)} --base-port {_basePort}", StringComparison.Ordinal);
        (await FinishAsync(new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = _volumes.Path })).Succeeded();
        foreach (var name in _services.Keys.Where(name => File.Exists(TokenOf(name))))
            File.Copy(TokenOf(name), TokenOf(HostOf(name)));
    }

    private ProcessStartInfo Describe(string name, IEnumerable<string> command)
    {
        var service = _services[name];
        var arguments = service.Entrypoint.Skip(1).Concat(command).Select(word => Translate(name, word));
        var info = new ProcessStartInfo(HotStuffProcess.Program, arguments)
        {
            WorkingDirectory = Translate(name, service.WorkingDir),
            UseShellExecute = false,
            RedirectStandardOutput = true,
            Environment = { ["HOTSTUFF__OPS__PORT"] = $"{_basePort}", ["HOTSTUFF__COMMANDS__PORT"] = $"{CommandPort}" },
        };
        foreach (var (variable, value) in service.Environment)
            info.Environment[variable] = Translate(name, value);
        return info;
    }

    /// <summary>Replaces the paths, hosts and ports that a service sees in its container.</summary>
    private string Translate(string service, string text)
    {
        var mounts = _services[service].Volumes.Select(volume => volume.Split(':'));
        if (mounts.FirstOrDefault(mount => text.StartsWith(mount[1], StringComparison.Ordinal)) is [var volume, var path, ..])
            return _volumes.File(volume) + text[path.Length..];
        return string.Join(',', text.Split(',').Select(address => address.Split(':') switch
        {
            ["0.0.0.0"] => HostOf(service),
            [var host] when _services.TryGetValue(host, out var node) && node.Ports.Count > 0 => HostOf(host),
            [var host, "4053"] => $"{HostOf(host)}:{_basePort}",
            [var host, "9110"] => $"{HostOf(host)}:{CommandPort}",
            _ => address,
        }));
    }
}
