using System.Diagnostics;
using System.Globalization;
using HotStuff.Crypto;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>copy ROWS</c>: one member copies a table while three others transfer money between its rows as fast as they can. The four replicas
/// run in this process, with their states on disk. The balances of every consistent copy must add up to zero.
/// </summary>
internal sealed class CopySpeed(int rows)
{
    private const int RowsPerCommand = 2000;
    private const int Rounds = 3;
    private const int WritersPerMember = 16;

    private static readonly string[] Members = ["alpha", "beta", "gamma", "delta"];
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(10);

    private readonly long?[] _balances = new long?[rows];
    private long _transfers;

    public static async Task<int> RunAsync(int rows)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(rows, 1);
        await using var cluster = await TestCluster.CreateAsync<Bank>(new()
        {
            Chain = ChainOptions.Default,
            Authorities = Members,
            Configure = (_, host) => host.Configuration["HotStuff:State:Store"] = "disk",
        });
        await new CopySpeed(rows).MeasureAsync(Array.ConvertAll(Members, member => new TypedClient(cluster.As(member))));
        return 0;
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private async Task MeasureAsync(TypedClient[] members)
    {
        for (var first = 0; first < rows; first += RowsPerCommand)
            await members[0].SendAsync(new Open(first, Math.Min(RowsPerCommand, rows - first)));
        using var stop = new CancellationTokenSource();
        var writing = Task.WhenAll(
            members[1..].SelectMany(member => Enumerable.Range(0, WritersPerMember).Select(_ => WriteAsync(member, stop.Token))));
        await RateAsync("warm-up", () => Task.WhenAll(CopyForAPhaseAsync(members[0]), Task.Delay(3 * Phase)));

        // Compactions and snapshots come in bursts, so the phases alternate.
        var (alone, during) = (0.0, 0.0);
        for (var round = 0; round < Rounds; round++)
        {
            alone += await RateAsync("alone", () => Task.Delay(Phase));
            during += await RateAsync("during", () => CopyForAPhaseAsync(members[0]));
        }

        Print($"the other members kept {during / alone:0.00} of their rate");
        await stop.CancelAsync();
        await writing;
        await RateAsync("without writes", () => CopyAsync(members[0]));
    }

    private async Task WriteAsync(TypedClient member, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            // The first row changes in every block.
            await member.SendAsync(new Transfer(From: 0, To: Random.Shared.Next(rows)), cancellationToken: CancellationToken.None);
            Interlocked.Increment(ref _transfers);
        }
    }

    private async Task<double> RateAsync(string phase, Func<Task> work)
    {
        var (watch, cpu, transfers) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime, Interlocked.Read(ref _transfers));
        await work();
        var rate = (Interlocked.Read(ref _transfers) - transfers) / watch.Elapsed.TotalSeconds;
        var cores = (Environment.CpuUsage.TotalTime - cpu) / watch.Elapsed;
        Print($"{phase}: {rate:N0} commands/s, {cores:0.0} cores busy, {GC.GetTotalMemory(forceFullCollection: true) / 1e6:0} MB of live objects");
        return rate;
    }

    private async Task CopyForAPhaseAsync(TypedClient member)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Phase;)
            await CopyAsync(member);
    }

    private async Task CopyAsync(TypedClient member)
    {
        var watch = Stopwatch.StartNew();
        await foreach (var update in member.CopyAsync())
        {
            if (update.IsReset)
                Array.Clear(_balances);
            foreach (var row in update.Rows)
            {
                if (row.Is<int, Account>("accounts", out var id, out var account))
                    _balances[id] = account?.Cents;
            }

            if (update.IsConsistent)
                break;
        }

        Print($"  {rows:N0} rows in {watch.Elapsed.TotalSeconds:0.0} s: {rows / watch.Elapsed.TotalSeconds:N0} rows/s");
        if (_balances.Sum() != 0 || Array.Exists(_balances, balance => balance is null))
            throw new InvalidOperationException("The copy is not consistent.");
    }

    private sealed record Open(int First, int Count) : ICommand;

    private sealed record Transfer(int From, int To) : ICommand;

    /// <summary>About 100 bytes of JSON.</summary>
    private sealed record Account(Guid Holder, string Name, long Cents);

    private sealed class Bank : TypedStateMachine
    {
        private readonly Table<int, Account> _accounts = new("accounts");

        public void Apply(Open open)
        {
            for (var id = open.First; id < open.First + open.Count; id++)
                _accounts[id] = new Account(NewId(), new string('n', 32), Cents: 0);
        }

        public void Apply(Transfer transfer)
        {
            Add(transfer.From, -1);
            Add(transfer.To, 1);
        }

        private void Add(int id, long cents)
        {
            var account = _accounts[id];
            _accounts[id] = account with { Cents = account.Cents + cents };
        }
    }
}
