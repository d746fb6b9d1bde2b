namespace HotStuff.Simulation;

/// <summary>A network that is faulty until GST, then synchronous.</summary>
internal sealed class WorldNetwork
{
    private readonly SimulatedCluster _cluster;
    private readonly WorldPlan _plan;
    private readonly WorldCounters _counters;
    private readonly Dice _dice;
    private readonly List<(Fault.Loss Fault, Dice Dice)> _losses = [];
    private readonly List<(Fault.Duplication Fault, Dice Dice)> _duplications = [];
    private readonly List<(Fault.Reordering Fault, Dice Dice)> _reorderings = [];
    private readonly List<Fault.Partition> _partitions = [];
    private readonly List<Fault.Filter> _filters = [];
    private readonly List<Fault.Restore> _restores = [];
    private readonly Dictionary<(int From, int To), TimeSpan> _lastLaneArrival = [];

    public WorldNetwork(SimulatedCluster cluster, WorldPlan plan, WorldCounters counters)
    {
        _cluster = cluster;
        _plan = plan;
        _counters = counters;
        _dice = new Dice(plan.Seed ^ 0x6E6574);
        foreach (var fault in plan.Faults)
        {
            switch (fault)
            {
                case Fault.Loss loss:
                    _losses.Add((loss, new Dice(loss.Chance)));
                    break;
                case Fault.Duplication duplication:
                    _duplications.Add((duplication, new Dice(duplication.Chance)));
                    break;
                case Fault.Reordering reordering:
                    _reorderings.Add((reordering, new Dice(reordering.Chance)));
                    break;
                case Fault.Partition partition:
                    _partitions.Add(partition);
                    break;
                case Fault.Filter filter:
                    _filters.Add(filter);
                    break;
                case Fault.Restore restore:
                    _restores.Add(restore);
                    break;
                default:
                    break;
            }
        }

        cluster.Deliver = Delivers;
        cluster.Duplicate = _ => Duplicates();
        cluster.Latency = envelope => InOrder(envelope, Latency(LatenessOf(envelope)));
        cluster.Connects = Connects;
    }

    private bool IsSynchronous => _cluster.Now >= _plan.Gst;

    /// <summary>Draws random loss, for client messages too.</summary>
    public bool Loses()
    {
        if (IsSynchronous)
            return false;
        foreach (var (fault, dice) in _losses)
        {
            if (IsOn(fault) && dice.Chance(fault.PerMille))
                return true;
        }

        return false;
    }

    public TimeSpan Latency() => Latency(TimeSpan.Zero);

    private TimeSpan Latency(TimeSpan lateness)
    {
        if (IsSynchronous)
            return _plan.Spec.Faults.Contains(FaultKinds.Reordering) ? _dice.Between(_plan.Delay, 2 * _plan.Delay) : _plan.Delay;
        var latency = _plan.Delay + lateness;
        foreach (var (fault, dice) in _reorderings)
        {
            if (IsOn(fault))
                latency += fault.HeavyTail ? HeavyTail(fault.Most, dice) : dice.Between(TimeSpan.Zero, fault.Most);
        }

        // Cap the latency, so that a message in flight at GST arrives within the delay bound that holds from then on.
        var latest = _plan.Gst + (2 * _plan.Delay) - _cluster.Now;
        return latency < latest ? latency : latest;
    }

    /// <summary>
    /// Lengthens a latency so that after GST a lane's batches arrive in order, as on a real connection. A receiver would take a decreasing
    /// number for a restart of the sender.
    /// </summary>
    private TimeSpan InOrder(Envelope envelope, TimeSpan latency)
    {
        if (envelope.Message is not LaneBatch || !IsSynchronous)
            return latency;
        var link = (envelope.FromNode, envelope.ToNode);
        var earliest = _lastLaneArrival.GetValueOrDefault(link) - _cluster.Now;
        latency = latency > earliest ? latency : earliest;
        _lastLaneArrival[link] = _cluster.Now + latency;
        return latency;
    }

    private TimeSpan LatenessOf(Envelope envelope)
    {
        foreach (var restore in _restores)
        {
            if (restore.Delays(envelope.FromNode, envelope.ToNode, MessageLabels.KindOf(envelope.Message)))
                return restore.Late;
        }

        return TimeSpan.Zero;
    }

    private bool Delivers(Envelope envelope)
    {
        if (IsSynchronous)
            return true;
        var kind = MessageLabels.KindOf(envelope.Message);
        foreach (var partition in _partitions)
        {
            if (IsOn(partition) && partition.Cuts(envelope.FromNode, envelope.ToNode))
            {
                _counters.CutOff++;
                return false;
            }
        }

        foreach (var filter in _filters)
        {
            if (IsOn(filter) && filter.Cuts(envelope.FromNode, envelope.ToNode, kind))
            {
                _counters.Filtered++;
                return false;
            }
        }

        if (Loses())
        {
            _counters.Lost++;
            return false;
        }

        return true;
    }

    private bool Duplicates()
    {
        if (IsSynchronous)
            return false;
        foreach (var (fault, dice) in _duplications)
        {
            if (IsOn(fault) && dice.Chance(fault.PerMille))
            {
                _counters.Duplicated++;
                return true;
            }
        }

        return false;
    }

    private bool Connects(int one, int other)
    {
        foreach (var partition in _partitions)
        {
            if (IsOn(partition) && partition.IsOnSide(one) != partition.IsOnSide(other))
                return false;
        }

        return true;
    }

    private bool IsOn(Fault fault) => _cluster.Now >= fault.From && _cluster.Now < fault.Until;

    /// <summary>Approximates a Pareto distribution: each doubling of the scale is half as likely.</summary>
    private static TimeSpan HeavyTail(TimeSpan max, Dice dice)
    {
        var scale = max / 64;
        for (var doublings = 0; doublings < 6 && dice.Chance(500); doublings++)
            scale *= 2;
        return dice.Between(TimeSpan.Zero, scale);
    }
}
