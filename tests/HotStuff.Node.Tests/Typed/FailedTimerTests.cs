namespace HotStuff.Typed.Tests;

/// <summary>A timer that fails runs again, and is reported until it ends.</summary>
public sealed class FailedTimerTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly Rents _rents = new();
    private readonly Blocks _chain;

    public FailedTimerTests() => _chain = new(_rents);

    public enum Trouble { None, Budget, Exception, DuplicateKey, LongKey, Refusal }

    private FailedTimer? Reported => ((IExplainedMachine)_rents).Labels!.FailedTimer;

    [Theory]
    [InlineData(Trouble.Budget)]
    [InlineData(Trouble.Exception)]
    [InlineData(Trouble.DuplicateKey)]
    [InlineData(Trouble.LongKey)]
    public void A_periodic_timer_outlives_a_failed_run(Trouble trouble)
    {
        FailOnce(trouble);
        Assert.Equal(new("Charge", 1), Reported);

        _chain.Send(new Cause(Trouble.None));
        for (var day = 2; day <= 5; day++)
            Pass(Day);

        Assert.Equal("5", Blocks.TextOf(_chain.Ask(Blocks.Query(new GetDays()))));
        Assert.Null(Reported);
        Assert.Equal("t", TimerEntries());
    }

    [Fact]
    public void The_pauses_double_from_a_second_to_a_day()
    {
        FailOnce(Trouble.Exception);

        for (var (failures, pause) = (1, 1000L); failures < 70; failures++, pause = Math.Min(2 * pause, Day))
        {
            Pass(pause - 1);
            Assert.Equal(failures, Reported!.Failures);
            Pass(1);
            Assert.Equal(failures + 1, Reported!.Failures);
        }

        Assert.Equal("ty", TimerEntries());
    }

    [Fact]
    public void A_refusal_ends_a_timer_without_a_finding()
    {
        FailOnce(Trouble.Exception);
        _chain.Send(new Cause(Trouble.Refusal));

        Pass(1000);

        Assert.Null(Reported);
        Assert.Empty(TimerEntries());
    }

    [Fact]
    public void Only_its_own_id_cancels_a_failed_timer()
    {
        FailOnce(Trouble.Exception);
        Pass(1000);

        Assert.Equal("false", Blocks.TextOf(_chain.Send(new Stop(Shift: 1))));
        Assert.Equal("true", Blocks.TextOf(_chain.Send(new Stop(Shift: 0))));

        Assert.Null(Reported);
        Assert.Empty(TimerEntries());
    }

    [Fact]
    public void A_restored_replica_reports_the_timers_of_its_new_state()
    {
        _chain.Send(new Cause(Trouble.None));
        var healthy = _rents.SnapshotOf();
        FailOnce(Trouble.Exception);
        var failing = _rents.SnapshotOf();

        foreach (var (snapshot, name) in new[] { (healthy, null), (failing, "Charge") })
        {
            ((IStateMachine)_rents).Restore(snapshot);
            ((IStoredMachine)_rents).OnRestored(default);
            Pass(1);
            Assert.Equal(name, Reported?.Name);
        }
    }

    private void FailOnce(Trouble trouble)
    {
        _chain.Send(new Start());
        _chain.Send(new Cause(trouble));
        Pass(Day);
    }

    private void Pass(long milliseconds) => _chain.Next(milliseconds).Run(Envelope.Tick);

    private string TimerEntries() => string.Concat(_rents.OwnEntriesOf().Where(kind => kind is 't' or 'y'));

    internal sealed record Start : ICommand;

    internal sealed record Stop(int Shift) : ICommand<bool>;

    internal sealed record Cause(Trouble Trouble) : ICommand;

    [TimerOnly]
    internal sealed record Charge(DateTimeOffset Due) : ICommand;

    internal sealed record GetDays : IQuery<int>;

    internal sealed class Rents : TypedStateMachine
    {
        private static readonly TableIndex<int, int> Unique = new("unique", days => days, unique: true);

        private readonly Table<string, int> _days = new("days", Unique);
        private readonly Table<int, Trouble> _trouble = new("trouble");
        private readonly Table<int, TimerId> _timer = new("timer");

        public override long MaxTableOperationsIn(int version) => 20;

        public void Apply(Start _) => _timer[0] = ScheduleCancelable(Now.AddDays(1), new Charge(Now.AddDays(1)));

        public bool Apply(Stop stop) => CancelTimer(_timer[0] with { Due = _timer[0].Due.AddSeconds(stop.Shift) });

        public void Apply(Cause cause) => _trouble[0] = cause.Trouble;

        public void Apply(Charge timer)
        {
            var (periods, trouble) = (1 + (Now - timer.Due).Days, _trouble[0]);
            var days = _days["rent"] = _days.GetValueOrDefault("rent") + periods;
            Refuse(trouble == Trouble.Refusal, trouble);
            _ = trouble switch
            {
                Trouble.Budget => Enumerable.Range(0, 20).Sum(_ => _days["rent"]),
                Trouble.Exception => _days["absent"],
                Trouble.DuplicateKey => _days["other"] = days,
                Trouble.LongKey => _days[new string('k', 2000)] = 0,
                _ => 0,
            };
            Schedule(timer.Due.AddDays(periods), new Charge(timer.Due.AddDays(periods)));
        }

        public int Query(GetDays _) => _days["rent"];
    }
}
