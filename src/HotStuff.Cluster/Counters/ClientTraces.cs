using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Adds the execution of a command to its client's trace, if the client has sent the trace's context. Thread-safe.</summary>
/// <remarks>A context is used at most once. The budget and <see cref="Lifetime"/> bound the number of waiting contexts.</remarks>
internal sealed class ClientTraces
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private const int SpansPerCommand = 2;
    private const int Shares = 4;

    private readonly Lock _lock = new();
    private readonly Dictionary<(ClientId Client, long Sequence), (ActivityContext Parent, long Arrived)> _waiting = [];
    private readonly Queue<((ClientId Client, long Sequence) Command, long Arrived)> _byAge = [];
    private readonly string _replica;
    private readonly TimeProvider _time;
    private readonly WindowBudget<CallerAddress> _budget;
    private volatile bool _hasWaiting;

    public ClientTraces(int spansPerSecond, ReplicaId replica, TimeProvider time)
    {
        _replica = replica.ToString();
        _time = time;
        PerAddress = spansPerSecond / SpansPerCommand / Shares;
        _budget = new(spansPerSecond / SpansPerCommand, TimeSpan.FromSeconds(1), time);
    }

    /// <summary>The contexts per second that are accepted from one address.</summary>
    public int PerAddress { get; }

    /// <summary>Keeps a context until its command runs; false if the budget is used up.</summary>
    public bool TryExpect(CallerAddress from, ClientId client, long sequence, ActivityContext parent)
    {
        if (!_budget.TrySpend(from, PerAddress))
            return false;
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            if (_waiting.TryAdd((client, sequence), (parent, now)))
                _byAge.Enqueue(((client, sequence), now));
            ForgetOld(now);
        }

        return true;
    }

    /// <summary>Records the spans of a command that has just run, if it is traced.</summary>
    /// <param name="context">The command's context.</param>
    /// <param name="sequence">Its number in the session.</param>
    /// <param name="began">The timestamp at which it began to run.</param>
    /// <param name="name">Its declared name, if it has one.</param>
    /// <param name="outcome">How it ended.</param>
    public void Executed(in CommandContext context, long sequence, long began, string? name, RequestOutcome outcome)
    {
        if (!_hasWaiting || Take(context.Client, sequence) is not var (parent, arrived))
            return;
        var end = _time.GetUtcNow();
        var start = end - _time.GetElapsedTime(began);
        var ordered = _time.GetElapsedTime(Math.Min(arrived, began), began);
        using (var order = Start("order", ActivityKind.Internal, parent, start - ordered, context, sequence))
            order?.SetEndTime(start.UtcDateTime);
        using var execute = Start(name is null ? "execute" : $"execute {name}", ActivityKind.Server, parent, start, context, sequence);
        execute?.SetAttribute("name", name)
            .SetOutcome(outcome.ToString(), outcome is not (RequestOutcome.Ok or RequestOutcome.Refused or RequestOutcome.Repeated))
            .SetEndTime(end.UtcDateTime);
    }

    private Activity? Start(
        string name, ActivityKind kind, ActivityContext parent, DateTimeOffset start, in CommandContext context, long sequence) =>
        Tracing.Source.StartActivity(kind, parent, startTime: start, name: name)
            ?.SetAttribute("replica", _replica)
            .SetAttribute("client", CommandTraces.NameOf(context.Client))
            .SetAttribute("sequence", sequence)
            .SetAttribute("height", context.Height.Number)
            .SetAttribute("block", context.Block.Hash.ToString());

    private (ActivityContext Parent, long Arrived)? Take(ClientId client, long sequence)
    {
        lock (_lock)
        {
            ForgetOld(_time.GetTimestamp());
            return _waiting.Remove((client, sequence), out var found) ? found : null;
        }
    }

    private void ForgetOld(long now)
    {
        while (_byAge.TryPeek(out var oldest) && _time.GetElapsedTime(oldest.Arrived, now) >= Lifetime)
            _waiting.Remove(_byAge.Dequeue().Command);
        _hasWaiting = _waiting.Count > 0;
    }
}
