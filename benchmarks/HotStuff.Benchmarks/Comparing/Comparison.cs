using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using BenchmarkDotNet.Environments;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Benchmarks;

/// <summary><c>compare</c>: measures a typed service, the engine and the key-value store in turn with etcd. See compare.sh.</summary>
internal sealed class Comparison(ComparisonOptions options, CancellationToken cancellation)
{
    // A short round would miss the write batches of the state on disk.
    private static readonly TimeSpan WriteRound = TimeSpan.FromSeconds(20);

    private static readonly (string Name, string Unit, Func<Contender, Func<int, Task>> Request, int Callers, TimeSpan? Round)[] Throughputs =
    [
        ("HTTP `POST`, 64 connections", "requests", one => one.WriteByHttpAsync, 64, WriteRound),
        ("HTTP `GET`, 64 connections", "requests", one => one.ReadByHttpAsync, 64, null),
        ("`SendAsync`, 2,000 in flight", "commands", one => one.WriteAsync, Contender.Rows, WriteRound),
        ("`QueryAsync`, 64 in flight", "queries", one => one.QueryAsync, 64, null),
    ];

    private readonly ComparisonTable _table = new();
    private readonly Loads _loads = new(cancellation);
    private string _etcd = "without etcd";

    private (string Name, Func<Contender, Task<double>> Measure)[] Rows =>
    [
        ("one command: latency, ms", one => _loads.LatencyAsync(one.WriteAsync)),
        ("one linearizable read: latency, ms", one => _loads.LatencyAsync(one.ReadAsync)),
        ("CPU of an idle server, % of a core", one => _loads.IdleAsync(one.Servers)),
        ("a command's latency with 100 subscribers, relative to none", one => _loads.SlowdownAsync(one, 100)),
    ];

    public static async Task<int> RunAsync(string[] arguments)
    {
        using var interrupted = new CancellationTokenSource();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            interrupted.Cancel();
        });
        try
        {
            var options = new ConfigurationBuilder().AddCommandLine(arguments).Build()
                .Get<ComparisonOptions>(binder => binder.ErrorOnUnknownConfiguration = true);
            await new Comparison(options ?? new(), interrupted.Token).RunAsync();
            return 0;
        }
        catch (Exception problem)
        {
            // An unhandled exception would leave the servers running.
            await Console.Error.WriteLineAsync($"the comparison failed: {problem.Message}");
            return 1;
        }
    }

    private static async Task<double> TimeToStartAsync(Contender contender)
    {
        var started = Stopwatch.GetTimestamp();
        await contender.StartAsync();
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    private async Task RunAsync()
    {
        var parts = Array.ConvertAll<string, Func<Task>>(options.Parts.Split(','), part => part switch
        {
            "start" => MeasureStartAsync,
            "service" => MeasureServiceAsync,
            "settlement" => MeasureSettlementAsync,
            "engine" => () => MeasureEngineAsync(distanceMs: null),
            "distant" => () => MeasureEngineAsync(distanceMs: 100),
            "store" => MeasureStoreAsync,
            "rows" => MeasureRowsAsync,
            _ => throw new FormatException($"--parts has '{part}'; allowed: start, service, settlement, engine, distant, store, rows"),
        });
        foreach (var part in parts)
            await part();
        var caption = FormattableString.Invariant($"Measured by `benchmarks/compare.sh` on {TimeProvider.System.GetUtcNow():yyyy-MM-dd}, ")
            + $"{_etcd}, on {Environment.ProcessorCount} CPU cores ({HostEnvironmentInfo.GetCurrent().Cpu.Value.ProcessorName}).";
        Console.WriteLine($"{_table.ToMarkdown()}\n{caption}");
        foreach (var file in options.Markdown.Split(',', StringSplitOptions.RemoveEmptyEntries))
            _table.WriteTo(file, caption);
    }

    // A lone replica waits for no peer, and shares the cores with none.
    private async Task MeasureStartAsync()
    {
        for (var round = 0; round < options.Rounds; round++)
        {
            await using var service = new AuctionService(options, cancellation) { Replicas = 1 };
            await service.CreateChainAsync();
            _table.Add("start of one replica, until a command is acknowledged: s", await TimeToStartAsync(service));
            _table.Add("start of one replica: CPU s", service.Servers.MeanCpu.TotalSeconds);
        }
    }

    private async Task MeasureRowsAsync()
    {
        for (var round = 0; round < options.Rounds; round++)
            await BulkRows.MeasureAsync(100_000, withManyKeys: false, (name, ms) => _table.Add($"table on disk, {name}: CPU ms", ms));
    }

    private async Task MeasureServiceAsync()
    {
        await using var etcd = NewEtcd();
        await using var service = new AuctionService(options, cancellation);
        var etcdStart = await StartAsync(etcd);
        await service.CreateChainAsync();
        _table.Add("first start of all servers, until a command is acknowledged: s", await TimeToStartAsync(service), etcdStart);
        await service.ConnectAsync();

        var rate = await _loads.ThroughputAsync(service.WriteAsync, 512, TimeSpan.FromSeconds(options.Sustain));
        _table.Add($"`SendAsync`, 512 in flight for {options.Sustain} s: commands/s", rate);
        _table.Add("memory of a replica after that load, MB", service.Servers.MaxResidentBytes / 1e6);
        // The JIT compiler optimizes the web server's code only under load.
        await _loads.ThroughputAsync(service.WriteByHttpAsync, 64, TimeSpan.FromSeconds(30));
        await _loads.ThroughputAsync(service.ReadByHttpAsync, 64, TimeSpan.FromSeconds(10));
        for (var round = 0; round < options.Rounds; round++)
        {
            foreach (var (name, unit, request, callers, duration) in Throughputs)
            {
                var ours = await _loads.CostAsync(service.Servers, request(service), callers, duration);
                Add(name, unit, ours, etcd is null ? null : await _loads.CostAsync(etcd.Servers, request(etcd), callers));
            }

            foreach (var (name, measure) in Rows)
                _table.Add(name, await measure(service), etcd is null ? null : await measure(etcd));
        }

        await service.Servers.StopAsync();
        _table.Add("start after all these loads and a clean stop: s", await TimeToStartAsync(service));
    }

    private async Task MeasureSettlementAsync()
    {
        await using var etcd = NewEtcd();
        using var service = new SettlementService(options, cancellation);
        await StartAsync(etcd);
        await service.StartAsync();
        await _loads.ThroughputAsync(service.PayAsync, 64, TimeSpan.FromSeconds(options.Sustain));
        for (var round = 0; round < options.Rounds; round++)
        {
            Add(
                "Settlement with every safeguard, 64 connections",
                "requests",
                await _loads.CostAsync(service.Servers, service.PayAsync, 64, WriteRound),
                etcd is null ? null : await _loads.CostAsync(etcd.Servers, etcd.WriteByHttpAsync, 64));
        }
    }

    private void Add(string name, string unit, (double Rate, double Cpu) ours, (double Rate, double Cpu)? theirs)
    {
        _table.Add($"{name}: {unit}/s", ours.Rate, theirs?.Rate);
        _table.Add($"{name}: CPU µs each", ours.Cpu, theirs?.Cpu);
    }

    private async Task MeasureEngineAsync(int? distanceMs)
    {
        await using var etcd = NewEtcd(distanceMs * TimeSpan.FromMilliseconds(1));
        await StartAsync(etcd);
        var value = RandomNumberGenerator.GetBytes(1024);
        var (places, condition) = distanceMs is null ? ("", "") : ("--places places.txt", $", one server {distanceMs} ms away");
        var load = $"--payload {value.Length} --warmup 12s --duration 5s";
        for (var round = 0; round < options.Rounds; round++)
        {
            using var bench = new Servers(cancellation);
            if (distanceMs is { } ms)
            {
                string[] rows = [$"a,0,0,0,{ms}", $"b,0,0,0,{ms}", $"c,0,0,0,{ms}", $"far,{ms},{ms},{ms},0"];
                await File.WriteAllLinesAsync(bench.PathOf("places.txt"), rows, cancellation);
            }

            await bench.RunAsync(options.Tool, $"bench {load} {places} --base-port {options.Ports} --json out.json");
            var report = JsonNode.Parse(await File.ReadAllTextAsync(bench.PathOf("out.json"), cancellation))!;
            _table.Add(
                $"replication alone, 1 KiB, 4,000 in flight{condition}: commands/s",
                (double)report["throughput_rps"]!,
                etcd is null ? null : await _loads.ThroughputAsync(row => etcd.PutAsync(row, value), 4000));
        }
    }

    private async Task MeasureStoreAsync()
    {
        const int Entries = 3_000_000;
        using var nodes = new Servers(cancellation);
        await nodes.RunAsync(options.Tool, $"keygen --replicas 4 --snapshot-blocks 1000 --out . --base-port {options.Ports}");
        for (var i = 0; i < 4; i++)
            nodes.Start(options.Tool, $"node --genesis genesis.json --key replica-{i}.key --data data-{i}");
        var genesis = nodes.PathOf("genesis.json");
        var filled = await Filling.RunAsync(genesis, Entries, bytes: 100).WaitAsync(cancellation);
        _table.Add("key-value store: loading 3 million entries, s", filled.Duration.TotalSeconds);
        // Long enough for a snapshot.
        var changed = await Filling.RunAsync(genesis, Entries, bytes: 100, rate: 2000, seconds: 30).WaitAsync(cancellation);
        if (filled.Failed + changed.Failed > 0)
            throw new IOException($"{filled.Failed + changed.Failed} commands failed");
        _table.Add("key-value store: highest latency at 2,000 commands/s after that, ms", changed.Percentile(1));
    }

    private EtcdCluster? NewEtcd(TimeSpan? distance = null) =>
        options.Etcd.Length == 0 ? null : new EtcdCluster(options, cancellation) { Distance = distance };

    private async Task<double?> StartAsync(EtcdCluster? etcd)
    {
        if (etcd is null)
            return null;
        var seconds = await TimeToStartAsync(etcd);
        await etcd.ConnectAsync();
        _etcd = $"beside etcd {etcd.Version}";
        return seconds;
    }
}
