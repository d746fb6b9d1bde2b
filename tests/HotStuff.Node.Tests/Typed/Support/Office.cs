using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Typed.Tests;

[SuppressMessage("Design", "MA0016:Prefer using collection abstraction instead of implementation", Justification = "Commands may not have those.")]
public sealed record Order(Dictionary<string, decimal> Prices, HashSet<string> Tags) : ICommand<int>;

public sealed record Remind(string Name, int Seconds, int Times = 1, int Bytes = 0) : ICommand;

public sealed record Forget(string Name) : ICommand<bool>;

[TimerOnly]
public sealed record Ring(string Name, int Bytes) : ICommand<string>;

public sealed record Rung : IQuery<int>;

public sealed record Reject(string Why) : ICommand;

/// <summary>A state machine with timers, refusals, a migration, and little room for responses.</summary>
public sealed class Office(long maxResponseBytes = 1 << 30, int migratedRows = 1) : TypedStateMachine
{
    private readonly Table<string, int> _counts = new("counts");
    private readonly Table<string, TimerId> _timers = new("timers");
    private readonly Table<(DateOnly Day, int Seat), string> _seats = new("seats");

    public override int LatestVersion => 2;

    public override long MaxStoredResponseBytesIn(int version) => maxResponseBytes;

    public int Apply(Order order) => _counts["orders"] = _counts.GetValueOrDefault("orders") + 1;

    public void Apply(Remind remind)
    {
        var due = remind.Seconds == int.MaxValue ? DateTimeOffset.MaxValue : Now.AddSeconds(remind.Seconds);
        for (var i = 0; i < remind.Times; i++)
            _timers[remind.Name] = ScheduleCancelable(due, new Ring(remind.Name, remind.Bytes));
    }

    public bool Apply(Forget forget) => CancelTimer(_timers[forget.Name]) && _timers.Remove(forget.Name);

    public string Apply(Ring ring)
    {
        _counts["rung"] = _counts.GetValueOrDefault("rung") + 1;
        return new string('a', ring.Bytes);
    }

    public void Apply(Reject reject) => Refuse(Version > 0, Problem.Invalid, reject.Why);

    public int Query(Rung rung) => _counts.GetValueOrDefault("rung");

    protected override void Begin(int version)
    {
        for (var seat = 0; version == 2 && seat < migratedRows; seat++)
            _seats[(new DateOnly(2030, 1, 2), seat)] = "free";
    }
}
