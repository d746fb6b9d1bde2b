using HotStuff.Consensus;

namespace HotStuff.Benchmarks.Tests;

public sealed class ChaosScheduleTests
{
    private static readonly int[] Sizes = [4, 7, 13];

    [Fact]
    public void Replacements_and_power_failures_can_be_asked_for_without_other_faults()
    {
        var schedule = new ChaosSchedule(7, Committee(4), [ChaosSchedule.Reconfigure, ChaosSchedule.Power]);

        Assert.Equal(2, Enumerable.Range(1, 50).Select(round => schedule.Round(round).GetType()).Distinct().Count());
    }

    [Fact]
    public void The_first_rounds_of_a_seed_are_stable()
    {
        // A failed run tells the user to replay its seed, so a seed's schedule must not change.
        Assert.Equal(
            ["freeze r1 for 1268 ms", "kill r3 for 193 ms", "kill all 4 for 30 ms", "r2 dies at before-commit:16", "kill r2 for 398 ms"],
            Enumerable.Range(1, 5).Select(new ChaosSchedule(1, Committee(4), [.. ChaosSchedule.Kinds.Except(["reconfigure", "power"])]).Round).Select(action => action.ToString()));
    }

    [Fact]
    public void Never_more_than_f_replicas_are_down_but_in_a_blackout_or_a_power_loss()
    {
        foreach (var (size, action) in Sizes.SelectMany(size => Actions(3, size).Select(action => (size, action))))
        {
            Assert.Equal(action.Victims.Distinct().Count(), action.Victims.Length);
            Assert.All(action.Victims, victim => Assert.InRange(victim.Index, 0, size - 1));
            var (least, most) = action switch
            {
                BlackoutAction or PowerLossAction => (size, size),
                _ => (1, (size - 1) / 3),
            };
            Assert.InRange(action.Victims.Length, least, most);
        }
    }

    [Fact]
    public void Every_kind_of_action_occurs_and_every_replica_is_killed()
    {
        var actions = Actions(3, 7);

        Assert.Equal(ChaosSchedule.Kinds.Order(StringComparer.Ordinal), actions.Select(action => action.Kind).Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(
            Enum.GetValues<DiskDamage>().Except([DiskDamage.FlipState]),
            actions.OfType<DamageAction>().Select(action => action.Damage).Distinct().Order());
        Assert.Equal(
            Enum.GetValues<PersistencePoint>().Where(point => point < PersistencePoint.BeforeBatch),
            actions.OfType<CrashAction>().Select(action => action.Point.Point).Distinct().Order());
        Assert.Equal(7, actions.OfType<KillAction>().SelectMany(action => action.Victims).Distinct().Count());
    }

    [Fact]
    public void Only_the_requested_faults_occur()
    {
        var schedule = new ChaosSchedule(5, Committee(4), ["die", "fill"]);

        Assert.Equal(["die", "fill"], Enumerable.Range(1, 200).Select(round => schedule.Round(round).Kind).Distinct().Order(StringComparer.Ordinal));
    }

    private static ChaosAction[] Actions(ulong seed, int size)
    {
        var schedule = new ChaosSchedule(seed, Committee(size), ChaosSchedule.Kinds);
        return [.. Enumerable.Range(1, 1000).Select(schedule.Round)];
    }

    private static Committee Committee(int size) => new(new ChainId(Digest.Of([1])), new Epoch(0), size);
}
