using System.Diagnostics;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore.Tests;
using HotStuff.TestKit;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>quota memory|disk kv|typed|events</c>: inserts items of 128 bytes into two clusters of four replicas in this process, of which one has
/// a storage quota. They take turns in short rounds, so that changes of the machine's speed affect both.
/// </summary>
internal static class QuotaCost
{
    // By then, a state on disk has written its first entries to its database.
    private const int WarmUpRounds = 8;
    private const int Rounds = 15;
    private const int InFlight = 2000;

    public static async Task<int> RunAsync(string store, string kind)
    {
        Console.WriteLine("| state machine | commands/s without | with | CPU us per command without | with | median ratio: throughput | CPU |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        await (kind switch
        {
            "kv" => CompareAsync<KeyValueStore>(kind, store, commands: 20_000),
            "typed" => CompareAsync<Notebook>(kind, store, commands: 4000),
            _ => CompareAsync<EventStore>(kind, store, commands: 4000),
        });
        return 0;
    }

    private static async Task CompareAsync<TMachine>(string kind, string store, int commands)
        where TMachine : class, IStateMachine, new()
    {
        await using var without = await TestCluster.CreateAsync<TMachine>(Options(store, quota: null));
        await using var limited = await TestCluster.CreateAsync<TMachine>(Options(store, quota: 1L << 40));
        var subject = new QuotaSubject(kind, TimeProvider.System.GetUtcNow);
        IHotStuffClient[] clients = [without.As("alpha"), limited.As("alpha")];
        List<(double Seconds, double Cpu)>[] taken = [[], []];
        for (var round = 0; round < WarmUpRounds + Rounds; round++)
        {
            // An odd factor scatters the keys without repeating one.
            var writes = Enumerable.Range(round * commands, commands).Select(item => subject.Write(unchecked(item * 506_952_113), 128)).ToArray();
            foreach (var side in (int[])[round % 2, 1 - (round % 2)])
                taken[side].Add(await TimeAsync(clients[side], subject, writes));
        }

        var (off, on) = (taken[0][WarmUpRounds..], taken[1][WarmUpRounds..]);
        var throughput = off.Zip(on, (a, b) => a.Seconds / b.Seconds).Order().ElementAt(Rounds / 2);
        var cpu = off.Zip(on, (a, b) => b.Cpu / a.Cpu).Order().ElementAt(Rounds / 2);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {kind}, {store} | {commands / off.Average(one => one.Seconds):N0} | {commands / on.Average(one => one.Seconds):N0} "
            + $"| {off.Average(one => one.Cpu) / commands:0.0} | {on.Average(one => one.Cpu) / commands:0.0} | {throughput:0.00} | {cpu:0.00} |"));
    }

    private static async Task<(double Seconds, double Cpu)> TimeAsync(IHotStuffClient client, QuotaSubject subject, byte[][] writes)
    {
        var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        await Task.WhenAll(writes.Chunk(writes.Length / InFlight).Select(async share =>
        {
            foreach (var write in share)
            {
                if (!subject.IsSuccess((await client.SubmitAsync(write)).Result))
                    throw new InvalidOperationException("a write was refused");
            }
        }));
        // The slowest replica's work belongs to this round too.
        await client.StatusAsync(includeDigest: false, TimeSpan.FromSeconds(10));
        return (Stopwatch.GetElapsedTime(started).TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds);
    }

    private static TestClusterOptions Options(string store, long? quota) => new()
    {
        Chain = ChainOptions.Default,
        Limits = ChainOptions.Default.Limits with { StorageQuota = quota },
        Authorities = ["alpha"],
        Configure = (_, host) => host.Configuration["HotStuff:State:Store"] = store,
    };
}
