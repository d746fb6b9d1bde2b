using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>The endless series of batches that a <see cref="HostileClient"/> sends over one connection. All commands are no-ops.</summary>
/// <remarks>
/// <paramref name="start"/> is a timestamp that all connections share. <paramref name="command"/> is the benchmark's command.
/// </remarks>
internal sealed class Attack(HostileConnection gateway, Genesis genesis, ClientSigner signer, ReadOnlyMemory<byte> command, long start)
{
    public const string SignAgain = "sign-again";
    public const string Conflict = "conflict";
    public const string Expire = "expire";
    public const string Flood = "flood";
    public const string SmallFlood = "small-flood";
    public const string QueryFlood = "query-flood";

    /// <summary>The time between two batches, except in a flood.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(4);

    private const long LongLife = 1_000_000;

    // Gateways reject batches that are valid for no more blocks than this.
    private const long MinLife = 10_000;

    // The maximum number of commands that an honest client puts into a batch.
    private const int MaxFloodCommands = 1024;

    // This many large batches in a row exceed the default dissemination threshold.
    private const int LargeBatches = 6;
    private static readonly ReadOnlyMemory<byte> Large = KeyValueCommand.Noop(new byte[65_000]);
    private static readonly TimeSpan LargeInterval = TimeSpan.FromSeconds(2);

    private long _next = 1;

    public static IReadOnlyList<string> Kinds { get; } = [SignAgain, Conflict, Expire, Flood, SmallFlood, QueryFlood];

    /// <summary>The session's first batch on a chain with authorities.</summary>
    public CommandBatch Presenting(GrantedKey grant) => Next(LongLife, [grant.UseIn(genesis.ChainId, signer.Client)]);

    public IEnumerable<CommandBatch> Batches(string kind) => kind switch
    {
        SignAgain => SignedAgain(),
        Conflict => Endless(Conflicting),
        Expire => Endless(() => Next(ShortLife(), [command])),
        Flood => Flooding(),
        SmallFlood => Endless(() => Next(LongLife, [command])),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "unknown attack"),
    };

    private static IEnumerable<CommandBatch> Endless(Func<CommandBatch> make)
    {
        while (true)
            yield return make();
    }

    private static long ShortLife() => (Random.Shared.Next(2) * MinLife) + Random.Shared.Next(8);

    private IEnumerable<CommandBatch> SignedAgain()
    {
        var largeDue = TimeSpan.Zero;
        while (true)
        {
            var large = Stopwatch.GetElapsedTime(start) >= largeDue ? LargeBatches : 0;
            if (large > 0)
                largeDue = Stopwatch.GetElapsedTime(start) + LargeInterval;
            for (var i = 0; i < large; i++)
                yield return Next(LongLife, [Large]);
            var waiting = Next(LongLife, [command]);
            gateway.Awaited = waiting.FirstSequence;
            yield return waiting;
            for (var i = 0; i < large; i++)
                yield return Next(LongLife, [Large]);
            for (var life = LongLife + 1; gateway.Awaited != 0; life++)
                yield return Sign(waiting.FirstSequence, life, [command]);
        }
    }

    /// <summary>
    /// All connections use one session and derive the sequence number from the clock, so that they sign different commands under the same
    /// numbers.
    /// </summary>
    private CommandBatch Conflicting()
    {
        const int CopiesPerGateway = 4;
        const int MaxCommands = 2;
        var first = _next + (MaxCommands * (long)(Stopwatch.GetElapsedTime(start) / (CopiesPerGateway * Interval)));
        var payload = new byte[Random.Shared.Next(4, 6)];
        Random.Shared.NextBytes(payload);
        var count = Math.Min(Random.Shared.Next(1, MaxCommands + 1), genesis.Limits.MaxBlockCommands);
        var commands = Enumerable.Repeat<ReadOnlyMemory<byte>>(KeyValueCommand.Noop(payload), count);
        return Sign(first, Random.Shared.NextInt64(2 * MinLife, LongLife), [.. commands]);
    }

    private IEnumerable<CommandBatch> Flooding()
    {
        var fitting = (gateway.Welcome.MaxBatchBytes - genesis.Limits.BatchOverhead) / (command.Length + Varint.SizeOf(command.Length));
        var count = (int)Math.Clamp(Math.Min(fitting, gateway.Welcome.MaxBatchCommands), 1, MaxFloodCommands);
        var commands = Enumerable.Repeat(command, count).ToArray();
        return Endless(() => Next(LongLife, commands));
    }

    private CommandBatch Next(long life, ReadOnlyMemory<byte>[] commands)
    {
        _next += commands.Length;
        return Sign(_next - commands.Length, life, commands);
    }

    private CommandBatch Sign(long first, long life, ReadOnlyMemory<byte>[] commands) =>
        CommandBatch.Create(genesis.ChainId, signer, first, new Height(gateway.Height + life), commands);
}
