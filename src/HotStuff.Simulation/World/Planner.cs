using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Draws the plan of a simulation run from its seed.</summary>
internal static class Planner
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly string[] LeaderNames = [.. LeaderElections.Names];
    // The other behaviours are drawn separately, so that the seeds of regression tests still produce the same runs.
    private static readonly string[] MaxBehaviours =
        [.. Behaviours.Names.Except([WrongClock.Name, Improviser.Name, SelectivelyLateLeader.ToNext, SelectivelyLateLeader.ToOne])];
    private static readonly MessageKind[] MessageKinds = [.. Enum.GetValues<MessageKind>().Where(kind => kind != MessageKind.End)];
    // Only runs that begin with the one-round protocol may change to it, also to preserve regression seeds.
    private static readonly string[] Protocols =
        [.. ProtocolRules.Names.Where(name => ProtocolRules.ResilienceOf(name) == Resilience.OneThird)];

    /// <summary>Draws a seed's plan. Disabling a fault kind does not change the other draws.</summary>
    public static WorldPlan Draw(ulong seed, WorldSpec spec)
    {
        var dice = new Dice(seed);
        var leaders = dice.Pick(LeaderNames);
        var delay = dice.Between(Millisecond / 5, Millisecond);
        var gst = dice.Between(Millisecond * 100, Millisecond * 400);
        var clients = ImmutableArray.CreateBuilder<ClientPlan>();
        var howMany = dice.Between(1, 3);
        for (var client = 1; client <= howMany; client++)
            clients.Add(DrawClient(client, dice.Fork(), gst));

        var faults = ImmutableArray.CreateBuilder<Fault>();
        // Fork a generator even for a disabled kind, so that disabling it does not change the draws of the other kinds.
        foreach (var kind in FaultKinds.Names)
        {
            // One generator is unused, which preserves the regression seeds.
            if (kind == FaultKinds.Stall)
                dice.Fork();
            var own = dice.Fork();
            if (spec.Faults.Contains(kind))
                Draw(kind, own, spec, gst, faults);
        }

        KeepAnHonestQuorum(faults, Committee.Of(spec.Protocol, spec.Replicas).MaxFaulty);
        KeepCommittees(faults, spec);
        gst = faults.Select(fault => fault.Until).Append(gst).Max();
        // In half of the runs with short views, make the network so slow that no view fits into the shortened timeout (one eighth) of a
        // failed leader (FailedLeaders).
        if (faults.OfType<Fault.ShortViews>().FirstOrDefault() is { } views && views.Chance % 2 == 0)
            delay = views.MaxTimeout / DelaysInShortView(spec);
        return new WorldPlan(seed, spec, spec.Leaders ?? leaders, delay, gst, clients.ToImmutable(), faults.ToImmutable());
    }

    private static int DelaysInShortView(WorldSpec spec) => ProtocolRules.Create(spec.Protocol)!.CommitsInOneRound ? 16 : 30;

    private static ClientPlan DrawClient(int client, Dice dice, TimeSpan gst)
    {
        var commands = ImmutableArray.CreateBuilder<TimeSpan>();
        var count = dice.Between(2, 6);
        for (var i = 0; i < count; i++)
            commands.Add(dice.Between(TimeSpan.Zero, gst * 2 / (3 * count)));
        return new ClientPlan(client, commands.ToImmutable());
    }

    /// <summary>
    /// Draws the replicas' settings, with extra weight on a node's defaults. A threshold of one byte disseminates every batch, as a node
    /// does under load.
    /// </summary>
    private static Fault.Settings DrawSettings(Dice dice, WorldSpec spec) => new(
        dice.Next(),
        new DriverSettings(dice.Pick<long>([0, 1, 1, 1, 1024, 1024 * 1024, 1024 * 1024, 1024 * 1024]), dice.Pick([0, 2, 4, 4, 4])),
        dice.Chance(200) ? dice.Below(spec.Replicas) : null,
        BatchDigests: dice.Chance(800),
        dice.Pick([4, 64, 64, 64]));

    private static void Draw(string kind, Dice dice, WorldSpec spec, TimeSpan gst, ImmutableArray<Fault>.Builder faults)
    {
        switch (kind)
        {
            case FaultKinds.Loss:
                Repeat(0, 2, window => faults.Add(new Fault.Loss(window.From, window.Until, dice.Next(), dice.Between(20, 400))));
                break;
            case FaultKinds.Duplication:
                Repeat(0, 1, window => faults.Add(new Fault.Duplication(window.From, window.Until, dice.Next(), dice.Between(20, 300))));
                break;
            case FaultKinds.Reordering:
                Repeat(0, 2, window => faults.Add(new Fault.Reordering(
                    window.From, window.Until, dice.Next(), dice.Between(Millisecond * 2, Millisecond * 50), dice.Chance(500))));
                break;
            case FaultKinds.Partition:
                Repeat(0, 5, window => faults.Add(new Fault.Partition(
                    window.From, window.Until, dice.Next(), spec.Replicas, Side(), dice.Chance(300), dice.Chance(500))));
                break;
            case FaultKinds.Filter:
                Repeat(0, 5, window => faults.Add(new Fault.Filter(
                    window.From, window.Until, dice.Next(), dice.Pick(MessageKinds), SomeReplica(), SomeReplica())));
                break;
            case FaultKinds.Crash:
                Repeat(0, 6, window =>
                {
                    var loses = LosesWrites();
                    var effects = dice.Chance(300) ? 0 : dice.Between(1, loses ? 5 : 40);
                    faults.Add(new Fault.Crash(
                        window.From, window.Until, dice.Next(), dice.Below(spec.Replicas), effects, loses, dice.Chance(100)));
                });
                break;
            case FaultKinds.Blackout when dice.Chance(350):
                var at = Start();
                faults.Add(new Fault.Blackout(at, at, dice.Next(), dice.Between(Millisecond, Millisecond * 50), LosesWrites()));
                break;
            case FaultKinds.Clock:
                for (var replica = 0; replica < spec.Replicas; replica++)
                {
                    if (dice.Chance(500))
                        faults.Add(new Fault.Clock(dice.Next(), replica, dice.Between(700, 1400)));
                }

                break;
            case FaultKinds.Byzantine:
                var max = Committee.Of(spec.Protocol, spec.Replicas).MaxFaulty;
                foreach (var replica in dice.Some(dice.Chance(600) ? max : dice.Between(0, max), spec.Replicas))
                {
                    var (chance, behaviour) = (dice.Next(), dice.Pick(MaxBehaviours));
                    if (Behaviours.Late.Contains(behaviour))
                        behaviour = Behaviours.Late[(int)(chance % (ulong)Behaviours.Late.Count)];
                    faults.Add(new Fault.Byzantine(chance, replica, chance % 16 == 0 ? WrongClock.Name : behaviour));
                }

                break;
            case FaultKinds.Restore when dice.Chance(400):
                var lived = Window();
                faults.Add(new Fault.Restore(lived.From, lived.Until, dice.Next(), dice.Below(spec.Replicas), dice.Chance(400))
                {
                    Records = dice.Chance(500) ? dice.Between(1, 3) : 0,
                    Slow = dice.Chance(600) ? Side() : 0,
                    Late = dice.Between(Millisecond, WorldPlan.Pacemaker.RecoveryTimeout * 3 / 4),
                });
                break;
            case FaultKinds.Reconfigure when dice.Chance(400):
                for (var count = dice.Between(1, 2); count > 0; count--)
                {
                    var from = Start();
                    var (leaves, joins) = (dice.Chance(700), dice.Chance(700));
                    var chance = dice.Next();
                    faults.Add(new Fault.Reconfigure(
                        from,
                        from,
                        chance,
                        leaves ? dice.Below(spec.Replicas) : null,
                        joins ? 0 : null,
                        dice.Chance(200) && spec.Rules is null
                            ? dice.Pick(Protocols.Contains(spec.Protocol) ? Protocols : [.. ProtocolRules.Names])
                            : null)
                    {
                        BlockCommands = chance % 4 == 0 ? 8 << (int)(chance / 4 % 5) : null,
                    });
                }

                break;
            case FaultKinds.Time when dice.Chance(300):
                for (var count = dice.Between(1, 3); count > 0; count--)
                {
                    var tolerated = SimulatedReplica.MaxAhead - WorldPlan.Options.ClockTolerance;
                    var by = dice.Chance(500) ? dice.Between(tolerated, TimeSpan.Zero)
                        : dice.Chance(500) ? dice.Between(-20 * Second, 20 * Second)
                        : dice.Between(-86_400 * Second, 86_400 * Second);
                    var set = new Fault.ClockSet(Start(), dice.Next(), dice.Below(spec.Replicas), by);
                    // Tolerated jumps of one clock add up. Their sum must not exceed the tolerance for a replica that counts as honest.
                    var sum = faults.OfType<Fault.ClockSet>().Where(other => other.Replica == set.Replica && other.IsTolerated)
                        .Aggregate(by, (total, other) => total + other.By);
                    if (!set.IsTolerated || sum >= tolerated)
                        faults.Add(set);
                }

                break;
            case FaultKinds.Timeouts when dice.Chance(200):
                // The cap on the view timeout is at least as long as five views without faults.
                var shortest = Millisecond * DelaysInShortView(spec);
                faults.Add(new Fault.ShortViews(dice.Next(), dice.Between(shortest, shortest * 2)));
                break;
            case FaultKinds.Snapshots when dice.Chance(300):
                faults.Add(new Fault.Pruning(dice.Next(), dice.Between(2, 12)));
                // One replica stays cut off after the other faults have ended, so that it falls several checkpoints behind.
                var away = 1UL << dice.Below(spec.Replicas);
                if (dice.Chance(300) && spec.Faults.Contains(FaultKinds.Partition))
                    faults.Add(new Fault.Partition(Start() / 2, gst + (Second / 2), dice.Next(), spec.Replicas, away, false, Proves: true));
                break;
            case FaultKinds.Stall when dice.Chance(300):
                foreach (var replica in dice.Some(dice.Between(1, spec.Replicas), spec.Replicas))
                {
                    var (from, until) = dice.Chance(500) ? Window() : (TimeSpan.Zero, gst);
                    faults.Add(new Fault.Stall(from, until, dice.Next(), replica, Millisecond * (1 << dice.Below(6))));
                }

                break;
            case FaultKinds.Load when dice.Chance(100):
                faults.Add(new Fault.Load(dice.Next(), dice.Between(4, 16)));
                break;
            case FaultKinds.Settings:
                faults.Add(DrawSettings(dice, spec));
                break;
            case FaultKinds.Pipelining when dice.Chance(250):
                faults.Add(new Fault.Pipelining(dice.Next(), dice.Between(2, 12), dice.Pick([0, 0, 1_000, 60_000])));
                break;
            // A Byzantine client keeps the chain busy, so it starts late to keep the run short.
            case FaultKinds.Clients when dice.Chance(200):
                var tactics = dice.Some(dice.Pick([1, 1, 1, 2, 4]), Enum.GetValues<ClientTactic>().Length).Select(i => (ClientTactic)i);
                faults.Add(new Fault.HostileClient(gst - dice.Between(TimeSpan.Zero, Millisecond * 40), dice.Next(), [.. tactics]));
                break;
            case FaultKinds.Improvisers when dice.Chance(350):
                for (var i = 0; i < faults.Count; i++)
                    faults[i] = faults[i] is Fault.Byzantine byzantine ? byzantine with { Behaviour = Improviser.Name } : faults[i];
                break;
            default:
                break;
        }

        TimeSpan Start() => dice.Between(TimeSpan.Zero, gst);
        // Draws a fault's start and end. Its maximum length is drawn between GST and GST/64, so that some faults are as short as a view.
        (TimeSpan From, TimeSpan Until) Window()
        {
            var length = dice.Between(TimeSpan.Zero, gst / (1 << dice.Below(7)));
            var from = dice.Between(TimeSpan.Zero, gst - length);
            return (from, from + length);
        }

        ulong Side() => dice.Chance(500) ? 1UL << dice.Below(spec.Replicas) : dice.Next();
        int? SomeReplica() => dice.Chance(500) ? dice.Below(spec.Replicas) : null;
        bool LosesWrites() => dice.Chance(700) && spec.Faults.Contains(FaultKinds.Disk);
        void Repeat(int low, int high, Action<(TimeSpan From, TimeSpan Until)> draw)
        {
            for (var count = dice.Between(low, high); count > 0; count--)
                draw(Window());
        }
    }

    /// <summary>
    /// Limits Byzantine, permanently crashed, rolled-back and clock-skewed replicas to f in total. Occasionally allows one extra rollback
    /// (<see cref="WorldPlan.IsBeyondBound"/>).
    /// </summary>
    private static void KeepAnHonestQuorum(ImmutableArray<Fault>.Builder faults, int max)
    {
        var faulty = new HashSet<int>();
        foreach (var fault in faults)
        {
            if (fault is Fault.Byzantine byzantine)
                faulty.Add(byzantine.Replica);
        }

        for (var i = faults.Count - 1; i >= 0; i--)
        {
            if (faults[i] is not Fault.Restore restore)
                continue;
            if (!faulty.Contains(restore.Replica) && faulty.Count < max)
                faulty.Add(restore.Replica);
            else if (faulty.Contains(restore.Replica) || faulty.Count == 0 || restore.Chance % 4 != 0)
                faults.RemoveAt(i);
        }

        for (var i = faults.Count - 1; i >= 0; i--)
        {
            if (faults[i] is not Fault.ClockSet { IsTolerated: false } set || faulty.Contains(set.Replica))
                continue;
            if (faulty.Count < max)
                faulty.Add(set.Replica);
            else
                faults.RemoveAt(i);
        }

        for (var i = 0; i < faults.Count; i++)
        {
            if (faults[i] is not Fault.Crash { Stays: true } crash)
                continue;
            if (faulty.Count < max || faulty.Contains(crash.Replica))
                faulty.Add(crash.Replica);
            else
                faults[i] = crash with { Stays = false };
        }
    }

    /// <summary>
    /// Assigns ids to joining replicas. If the next epoch would have more than its f faulty validators, a new replica joins in place of the
    /// one that leaves.
    /// </summary>
    private static void KeepCommittees(ImmutableArray<Fault>.Builder faults, WorldSpec spec)
    {
        var faulty = faults.Select(fault => fault switch
        {
            Fault.Byzantine byzantine => byzantine.Replica,
            Fault.Restore restore => restore.Replica,
            Fault.ClockSet { IsTolerated: false } set => set.Replica,
            Fault.Crash { Stays: true } crash => crash.Replica,
            _ => -1,
        }).Where(replica => replica >= 0).ToHashSet();
        var validators = Enumerable.Range(0, spec.Replicas).ToHashSet();
        var joined = spec.Replicas;
        for (var i = 0; i < faults.Count; i++)
        {
            if (faults[i] is not Fault.Reconfigure change)
                continue;
            var leaves = change.Leaves is { } leaving && validators.Contains(leaving) ? change.Leaves : null;
            var staying = faulty.Count(replica => validators.Contains(replica) && replica != leaves);
            var size = validators.Count - (leaves is null ? 0 : 1) + (change.Joins is null ? 0 : 1);
            var mustJoin = size == 0 || staying > Committee.Of(spec.Protocol, size).MaxFaulty;
            var joins = change.Joins is not null || mustJoin ? joined++ : (int?)null;
            faults[i] = change with { Leaves = leaves, Joins = joins };
            if (leaves is { } left)
                validators.Remove(left);
            if (joins is { } came)
                validators.Add(came);
        }
    }
}
