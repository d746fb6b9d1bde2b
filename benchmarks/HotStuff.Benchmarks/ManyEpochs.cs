using System.Collections;
using System.Diagnostics;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>epochs DIRECTORY EPOCHS HOTSTUFF ROUNDS</c>: four replicas in this process take a default chain through that many epochs. Then the
/// program HOTSTUFF works on that chain and on a new one in turn. The directory keeps both chains for later runs. Linux only.
/// </summary>
internal sealed class ManyEpochs(string directory, int basePort)
{
    private const int Replicas = 4;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    private readonly PortPlan _ports = PortPlan.From(basePort);
    private readonly List<(string Task, double Wall, double Cpu)> _samples = [];

    private string Original => PathOf("genesis.json");

    private string Recent => PathOf("recent.json");

    public static async Task<int> RunAsync(string[] args)
    {
        var (epochs, rounds) = (int.Parse(args[1], CultureInfo.InvariantCulture), int.Parse(args[3], CultureInfo.InvariantCulture));
        var (young, old) = (new ManyEpochs(Path.Combine(args[0], "new"), 27000), new ManyEpochs(Path.Combine(args[0], args[1]), 27500));
        await young.AgeAsync(0);
        await old.AgeAsync(epochs);
        for (var round = 0; round < rounds; round++)
        {
            await young.MeasureAsync(Path.GetFullPath(args[2]));
            await old.MeasureAsync(Path.GetFullPath(args[2]));
        }

        Console.WriteLine($"| | new, s | {epochs} epochs, s | ratio | new, CPU s | {epochs} epochs, CPU s | ratio |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var task in young._samples.Select(sample => sample.Task).Distinct(StringComparer.Ordinal))
        {
            var (one, other) = (young.MedianOf(task), old.MedianOf(task));
            Console.WriteLine($"| {task} | {Compared(one.Wall, other.Wall)} | {Compared(one.Cpu, other.Cpu)} |");
        }

        return 0;

        static string Compared(double one, double other) =>
            string.Create(CultureInfo.InvariantCulture, $"{one:0.00} | {other:0.00} | {other / one:0.0}");
    }

    // The fields cutime and cstime, in ticks of 10 ms. Process cannot tell the CPU time of a child that has exited.
    private static double CpuOfExitedChildren() =>
        File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[13..15].Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture))
        / 100.0;

    private static async Task BeginEpochAsync(List<ReplicaNode> nodes, List<ReplicaSigner> signers)
    {
        var next = signers.Aggregate(NextEpoch.Draft(nodes[0].Configuration), (draft, signer) => draft.Approve(signer));
        if (nodes[0].Propose(next) is { } problem)
            throw new InvalidOperationException(problem);
        await UntilAsync(() => Task.FromResult(nodes.TrueForAll(node => node.Configuration.Epoch >= next.Configuration.Epoch)));
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        var started = Stopwatch.GetTimestamp();
        while (!await holds())
        {
            if (Stopwatch.GetElapsedTime(started) > Bound)
                throw new TimeoutException("the replicas make no progress");
            await Task.Delay(5);
        }
    }

    private string PathOf(string name) => Path.GetFullPath(Path.Combine(directory, name));

    private (double Wall, double Cpu) MedianOf(string task)
    {
        var samples = _samples.FindAll(sample => sample.Task == task);
        return (Median(samples.Select(sample => sample.Wall)), Median(samples.Select(sample => sample.Cpu)));

        double Median(IEnumerable<double> values) => values.Order().ElementAt(samples.Count / 2);
    }

    private async Task AgeAsync(int epochs)
    {
        if (File.Exists(Recent))
            return;
        if (!File.Exists(Original))
        {
            Directory.CreateDirectory(directory);
            var (created, keys) = KeyGenerator.Create("epochs", Replicas, address: _ports.Local);
            foreach (var key in keys)
                ReplicaKeyFile.Save(PathOf($"replica-{key.Replica.Index}.key"), key);
            created.Save(Original);
        }

        var genesis = Genesis.Load(Original);
        var signers = Enumerable.Range(0, Replicas).Select(i => ReplicaKeyFile.Load(PathOf($"replica-{i}.key"), genesis)).ToList();
        List<ReplicaNode> nodes = [];
        try
        {
            foreach (var signer in signers)
                nodes.Add(await ReplicaNode.StartAsync(SettingsOf(signer.Replica.Index), genesis, signer, new KeyValueStore()));
            while (nodes[0].Configuration.Epoch.Number < epochs)
            {
                // Replicas skip snapshots while epochs follow each other this fast. A real chain has a checkpoint in its last epoch.
                if (nodes[0].Configuration.Epoch.Number == epochs - 1)
                    await Task.Delay(Settling);
                await BeginEpochAsync(nodes, signers);
                if (nodes[0].Configuration.Epoch.Number is var epoch && epoch % 100 == 0)
                    Console.WriteLine($"epoch {epoch} after {(int)Environment.CpuUsage.TotalTime.TotalSeconds} s of CPU time");
            }

            var options = new ClientOptions { Genesis = genesis };
            var chain = (await HotStuffClient.AskStatusAsync(options, includeDigest: false, Bound)).Epochs!;
            var recent = genesis.Trusting(chain.Since(Epoch.Genesis));
            await UntilAsync(async () => (await HotStuffClient.AskStatusAsync(recent, includeDigest: false, Bound))
                .All(replica => replica?.Checkpoint >= (chain.End?.Statement.Height ?? Height.Genesis)));
            recent.Save(Recent);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.StopAsync()));
            signers.ForEach(signer => signer.Dispose());
        }
    }

    private NodeSettings SettingsOf(int replica) => NodeSettings.From(NodeConfiguration.Load(
        file: null,
        new Hashtable(),
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["hotstuff.genesis-file"] = Original,
            ["hotstuff.key-file"] = PathOf($"replica-{replica}.key"),
            ["hotstuff.data-directory"] = PathOf($"data-{replica}"),
            ["hotstuff.archive-directory"] = PathOf($"archive-{replica}"),
            ["hotstuff.ops.enabled"] = "off",
            ["hotstuff.log-level"] = "error",
        }));

    private async Task MeasureAsync(string program)
    {
        using var servers = new Servers(CancellationToken.None);
        using var http = new HttpClient();
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < Replicas; i++)
            servers.Start(program, $"node --genesis genesis.json --key replica-{i}.key --data data-{i} --archive archive-{i}", PathOf(""));
        foreach (var port in Enumerable.Range(0, Replicas).Select(i => _ports.Of(i).Http))
            await servers.UntilAsync(() => http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/readyz")));
        _samples.Add(("start of four replicas", Stopwatch.GetElapsedTime(started).TotalSeconds, servers.Cpu.Sum(cpu => cpu.TotalSeconds)));

        // Replicas that have just started are still compiling their code.
        await servers.RunAsync(program, $"kv put colour red --genesis \"{Original}\"");
        await servers.RunAsync(program, $"backup first.backup --genesis \"{Original}\" --key \"{PathOf("replica-0.key")}\"");
        foreach (var (kind, genesis) in new[] { ("original", Original), ("recent", Recent) })
        {
            await TimeAsync($"first answer, {kind} genesis file", $"kv put colour green --genesis \"{genesis}\"");
            await TimeAsync(
                $"backup, {kind} genesis file", $"backup {kind}.backup --genesis \"{genesis}\" --key \"{PathOf("replica-0.key")}\"");
        }

        await servers.StopAsync();

        async Task TimeAsync(string task, FormattableString arguments)
        {
            var (since, cpu) = (Stopwatch.GetTimestamp(), CpuOfExitedChildren());
            await servers.RunAsync(program, arguments);
            _samples.Add((task, Stopwatch.GetElapsedTime(since).TotalSeconds, CpuOfExitedChildren() - cpu));
        }
    }
}
