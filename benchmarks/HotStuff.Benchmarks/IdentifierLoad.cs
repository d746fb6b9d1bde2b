using System.Diagnostics;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>identifiers COUNT</c>: fills a state on disk with request identifiers, restarts, and retries the oldest one just before it expires.
/// Then it sends as many new ones while the first ones expire, which is the steady state of a service. Block time advances as at 1,000
/// commands/s, but the commands run as fast as they can.
/// </summary>
internal sealed class IdentifierLoad : IDisposable
{
    private const int BlockCommands = 100;

    private static readonly TimeSpan BlockInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddYears(60);
    private static readonly ChainId Chain = new(Digest.Of("identifiers"u8));
    private static readonly ProtocolLimits Limits = ChainOptions.Default.Limits with { ResponseQuota = 64L << 30 };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-state-");
    private readonly ClientSigner _client = ClientSigner.Create(Chain, Height.Genesis);
    private DiskReplica _replica;
    private DateTimeOffset _time = Start;
    private long _sequence = 1;

    private IdentifierLoad() => _replica = Open(Height.Genesis);

    private long UsedBytes => _replica.State.Inspector.Machine.ResponseShares(Limits).Sum(share => share.Used);

    public static int Run(int count)
    {
        Require(count is >= 1_000 and <= 86_400_000, "The count must be from 1,000 to 86,400,000, which is a day of commands.");
        using var load = new IdentifierLoad();
        var first = load.Send(0, 1);
        load.Measure("filling", first: 1, count);
        load.Restart();

        load._time = Start + Patience + TimeSpan.FromDays(1);
        Require(load.Send(0, 1).AsSpan().SequenceEqual(first), "A retry of the oldest identifier got another response.");
        Print($"a retry of the oldest identifier got its first response");

        var full = load.UsedBytes;
        load.Measure("expiring", first: 1 + count, count);
        Require(load.UsedBytes < (full * 1.01) + (BlockCommands * 500), "The expiry did not keep up.");
        // Each command removes only a few of the last block's responses.
        load.Send(1 + (2 * count), BlockCommands);
        load.Send(count, 1);
        Require(!load._replica.State.Inspector.Machine.WasRepeated, "The last identifier of the first day has not expired.");
        return 0;
    }

    public void Dispose()
    {
        _client.Dispose();
        _replica.Dispose();
        _directory.Delete(recursive: true);
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new InvalidOperationException(problem);
    }

    private DiskReplica Open(Height committed) => new(_directory.FullName, Chain, new ReplicatedState(new Till(), Limits), committed);

    private void Restart()
    {
        var height = _replica.State.Height;
        _replica.Dispose();
        var started = Stopwatch.GetTimestamp();
        _replica = Open(height);
        Print($"restart from the checkpoint: {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        Require(_replica.State.Height == height, "The checkpoint was not restored.");
    }

    private void Measure(string phase, int first, int count)
    {
        var (started, cpu, longest) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, TimeSpan.Zero);
        var memory = new List<long>();
        for (var sent = 0; sent < count; sent += BlockCommands)
        {
            _time += BlockInterval;
            var before = Stopwatch.GetTimestamp();
            Send(first + sent, Math.Min(BlockCommands, count - sent));
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(before).Ticks));
            if (sent % (100 * BlockCommands) == 0)
                memory.Add(Environment.WorkingSet);
        }

        var rate = count / Stopwatch.GetElapsedTime(started).TotalSeconds;
        _replica.TakeCheckpoint();
        _time += BlockInterval;
        var microseconds = (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count;
        var disk = new DirectoryInfo(Path.Combine(_directory.FullName, "state", "live")).GetFiles().Sum(file => file.Exists ? file.Length : 0);
        memory.Sort();
        Print($"{phase}: {rate:N0} commands/s, {microseconds:0} us of CPU time for each, the longest block {longest.TotalMilliseconds:0} ms");
        Print($"  memory: median {memory[memory.Count / 2] / 1e6:0} MB, at most {memory[^1] / 1e6:0} MB");
        Print($"  quota used: {UsedBytes / 1e6:0} MB; database: {disk / 1e6:0} MB");
        Print($"  {_replica.Checkpoints.Count} checkpoints, the longest {_replica.Checkpoints.Max().TotalSeconds:0.0} s");
    }

    /// <summary>Executes a block with the identifiers of a range, and returns the first response.</summary>
    private byte[] Send(int first, int count)
    {
        var (height, deadline) = (_replica.State.Height.Next, (_time + Patience).ToUnixTimeMilliseconds());
        var commands = Enumerable.Range(first, count).Select(id => (ReadOnlyMemory<byte>)Envelope.Command(
            RequestKind.NamedCommand,
            Typed.Fingerprint.OfBytes(BitConverter.GetBytes(id)),
            deadline,
            Envelope.Call(new Pay(Account: id % 100, Cents: 1), TypedJson.Latest)));
        var batch = CommandBatch.Create(Chain, _client, _sequence, height, [.. commands]);
        _sequence += count;
        var results = _replica.Execute(Block.Create(
            Chain, Epoch.Genesis, new View(height.Number), height, _time, default, Block.GenesisCertificate(Chain), [batch], [],
            Limits.BatchDigests))[0];
        byte[]? response = null;
        foreach (var result in results)
        {
            Require(result.Result.Span is [(byte)AnswerKind.Answer, ..], "A command was refused.");
            response ??= result.Result.ToArray();
        }

        return response!;
    }

    private sealed record Pay(int Account, long Cents) : ICommand<Paid>;

    private sealed record Paid(long Balance, string Note);

    /// <summary>Its rows do not grow, and its responses are as large as those of the settlement sample.</summary>
    private sealed class Till : TypedStateMachine
    {
        private readonly Table<int, long> _balances = new("balances");

        public Paid Apply(Pay pay) => new(_balances[pay.Account] = _balances.GetValueOrDefault(pay.Account) + pay.Cents, new string('n', 220));
    }
}
