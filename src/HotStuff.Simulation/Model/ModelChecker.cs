using System.Collections.Immutable;

namespace HotStuff.Simulation.Model;

/// <summary>Replays honest replicas' steps through the model of docs/internals/proofs.md. A rejected step violates ModelStep.</summary>
internal sealed class ModelChecker
{
    private readonly SimulatedCluster _cluster;
    private readonly Dictionary<Epoch, ModelEpoch?> _epochs = [];

    /// <summary>Attaches before the cluster starts. Test-defined rules have no model and are skipped.</summary>
    public ModelChecker(SimulatedCluster cluster, bool watches)
    {
        _cluster = cluster;
        if (!watches || cluster.Rules.GetType().Assembly != typeof(IProtocolRules).Assembly)
            return;
        cluster.Observe += Observe;
        cluster.Doing += Do;
    }

    public long Steps { get; private set; }

    /// <summary>Whether faults have exceeded the model's assumptions.</summary>
    public bool IsOver { get; private set; }

    public void End() => IsOver = true;

    private void Observe(SimulatedReplica replica, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (IsOver || replica.Behaviour is not null)
            return;
        if (happened is ReplicaEvent.Started)
            Take(replica, replica.Replica.StartFrom(replica.Disk.Recover().Record));
        foreach (var step in SafetySteps.In(happened))
            Take(replica, step);
    }

    private void Do(SimulatedReplica replica, Effect effect)
    {
        if (IsOver || replica.Behaviour is not null)
            return;
        foreach (var step in SafetySteps.In(effect, replica.Id))
            Take(replica, step);
    }

    private void Take(SimulatedReplica replica, SafetyStep step)
    {
        if (IsOver || ModelOf(step.Epoch) is not { } model)
            return;
        Steps++;
        if (model.Take(replica.Id, step) is { } refusal)
            throw new InvariantBrokenException("ModelStep", $"{replica.Id}: {refusal}");
    }

    private ModelEpoch? ModelOf(Epoch epoch)
    {
        if (_epochs.TryGetValue(epoch, out var model))
            return model;
        var (committee, rules) = (_cluster.Epochs.At(epoch).Committee, _cluster.Epochs.At(epoch).Rules);
        // Twins sign independently, so they count as faulty.
        var faulty = _cluster.Replicas.GroupBy(replica => replica.Id)
            .Where(same => committee.Contains(same.Key) && (same.Count() > 1 || same.Any(replica => replica.Behaviour is not null)))
            .Select(same => same.Key)
            .ToHashSet();
        if (faulty.Count <= committee.MaxFaulty && ModelEpoch.Has(rules.Name))
            model = new ModelEpoch(rules.Name, committee.Validators, faulty);
        _epochs.Add(epoch, model);
        return model;
    }
}
