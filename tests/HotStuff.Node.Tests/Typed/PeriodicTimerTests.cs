namespace HotStuff.Typed.Tests;

/// <summary>The periodic timer of docs/build/tables-and-timers.md.</summary>
public sealed class PeriodicTimerTests
{
    [Fact]
    public async Task A_periodic_timer_handles_all_periods_of_an_outage_in_one_run_and_does_not_drift()
    {
        var clock = new TestClock();
        var landlord = new TypedClient(new InMemoryClient(new RunTwice(() => new Landlord()), clock: clock));
        await landlord.TickAsync();

        clock.Advance(TimeSpan.FromSeconds(3600.7));
        Assert.Equal((3600 * Landlord.RentCents, 2), await ReadDebtAsync());
        clock.Advance(TimeSpan.FromMilliseconds(299));
        Assert.Equal((3600 * Landlord.RentCents, 2), await ReadDebtAsync());
        clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal((3601 * Landlord.RentCents, 3), await ReadDebtAsync());

        async Task<(long, long)> ReadDebtAsync()
        {
            var (debt, lastChange) = await landlord.ReadWithNumberAsync(new GetDebt());
            return (debt, lastChange.Number);
        }
    }

    [TimerOnly]
    private sealed record ChargeRent(DateTimeOffset Due) : ICommand;

    private sealed record GetDebt : IQuery<long>;

    private sealed class Landlord : TypedStateMachine
    {
        public const long RentCents = 5;

        private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

        private readonly Table<string, long> _debts = new("debts");

        public void Apply(ChargeRent timer)
        {
            var periods = 1 + ((Now - timer.Due).Ticks / Period.Ticks);
            _debts["rent"] = _debts.GetValueOrDefault("rent") + (periods * RentCents);
            var next = timer.Due.AddTicks(periods * Period.Ticks);
            Schedule(next, new ChargeRent(next));
        }

        public long Query(GetDebt query) => _debts.GetValueOrDefault("rent");

        protected override void Begin(int version) => Schedule(Now + Period, new ChargeRent(Now + Period));
    }
}
