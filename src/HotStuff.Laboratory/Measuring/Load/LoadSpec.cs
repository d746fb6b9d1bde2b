using System.Diagnostics;
using System.Text.Json.Serialization;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

/// <summary>The arrival process of an open loop.</summary>
internal enum Arrivals
{
    /// <summary>Evenly spaced across all clients.</summary>
    Steady,

    /// <summary>Random, as from many independent users.</summary>
    Poisson,
}

/// <summary>The parameters of a load.</summary>
internal sealed record LoadSpec
{
    /// <summary>Client sessions over all processes.</summary>
    public required int Clients { get; init; }

    /// <summary>Bytes of a command; 0: empty commands.</summary>
    public int Payload { get; init; }

    /// <summary>Whether clients send the commands of <see cref="Counter"/> instead of no-ops.</summary>
    public bool Typed { get; init; }

    /// <summary>Total commands in flight; null in open loop.</summary>
    public int? Outstanding { get; init; }

    /// <summary>Total commands per second; null in closed loop.</summary>
    public double? Rate { get; init; }

    public Arrivals Arrivals { get; init; }

    /// <summary>The open-loop limit of commands in flight per client. Excess arrivals are never sent.</summary>
    public int MaxOutstanding { get; init; } = 1;

    /// <summary>Seeds Poisson arrivals.</summary>
    public int Seed { get; init; }

    /// <summary>Null unless the chain has authorities.</summary>
    public CredentialFiles? Credentials { get; init; }

    /// <summary>If not empty, the clients use these credentials in turn, instead of <see cref="Credentials"/>.</summary>
    public IReadOnlyList<CredentialFiles> Owners { get; init; } = [];

    /// <summary>The index of this process's first client.</summary>
    public int First { get; init; }

    /// <summary>This process's client count; null for all from <see cref="First"/> on.</summary>
    public int? Count { get; init; }

    [JsonIgnore]
    public IEnumerable<int> Indexes => Enumerable.Range(First, Count ?? (Clients - First));

    [JsonIgnore]
    public ReadOnlyMemory<byte> Command => NoopOf(Payload);

    /// <summary>A command of this size that changes nothing.</summary>
    public static ReadOnlyMemory<byte> NoopOf(int bytes) =>
        bytes == 0 ? default(ReadOnlyMemory<byte>) : KeyValueCommand.Noop(new byte[bytes - 1]);

    /// <summary>A client's maximum of commands in flight. Client 0 has the highest.</summary>
    public int MaxInFlightOf(int client) => Outstanding is { } all ? (all / Clients) + (client < all % Clients ? 1 : 0) : MaxOutstanding;

    public CredentialFiles? CredentialsOf(int client) => Owners.Count == 0 ? Credentials : Owners[client % Owners.Count];

    public LoadSpec PartOf(int process, int processes)
    {
        var clients = Indexes.Count();
        var first = clients * process / processes;
        return this with { First = First + first, Count = (clients * (process + 1) / processes) - first };
    }
}

/// <summary>A load's phases as <see cref="Stopwatch"/> timestamps, which all processes of a machine share.</summary>
/// <param name="Start">Start of the warm-up.</param>
/// <param name="From">Start of measurement.</param>
/// <param name="To">End of measurement and submissions.</param>
internal readonly record struct LoadWindow(long Start, long From, long To)
{
    [JsonIgnore]
    public TimeSpan Duration => Stopwatch.GetElapsedTime(From, To);

    public static LoadWindow Begin(long start, TimeSpan warmup, TimeSpan duration) =>
        new(start, After(start, warmup), After(After(start, warmup), duration));

    public bool Measures(long timestamp) => timestamp >= From && timestamp < To;

    public static Task WaitForAsync(long timestamp, CancellationToken cancellationToken) =>
        Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), timestamp) is { Ticks: > 0 } left
            ? Task.Delay(left, cancellationToken)
            : Task.CompletedTask;

    public static long After(long timestamp, TimeSpan time) => timestamp + (long)(time.TotalSeconds * Stopwatch.Frequency);
}
