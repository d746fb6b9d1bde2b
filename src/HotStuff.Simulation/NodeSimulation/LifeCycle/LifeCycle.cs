namespace HotStuff.NodeSimulation;

/// <summary>Runs <see cref="LifeEvent"/>s one after the other, while the clients and the other faults continue.</summary>
internal sealed class LifeCycle(NodeWorld world, PlannedFault fault, Dice dice)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private Operator Owners => world.Operator;

    private SimulatedProcess Process => Owners.Process;

    private EpochConfiguration Current => Owners.Current;

    /// <summary>The validators that no other fault makes Byzantine or deprives of their disks.</summary>
    private List<SimulatedNode> Reliable => [.. Owners.Validators.Where(node => !world.Plan.Victims.Contains(node.Id.Index))];

    /// <summary>Only one founder leaves or moves, so that clients still find the chain with the genesis file.</summary>
    private bool AreFoundersInPlace => world.Nodes.Take(world.Plan.Replicas)
        .All(node => Current.Find(node.Id) is not null && node.Settings.MovedTo is null);

    public void Enqueue(LifeEvent next) => Owners.Enqueue($"the event {next}", () => RunAsync(next));

    /// <summary>After each event, the chain grows by a checkpoint while a replica is down.</summary>
    public void EnqueueWithWork(IReadOnlyList<LifeEvent> events)
    {
        foreach (var (index, next) in events.Index())
        {
            // Replicas prune below the checkpoint before the last one, so after two the absent replica needs a snapshot.
            var checkpoints = next is LifeEvent.Disaster or LifeEvent.Salvage || index == events.Count - 1 ? 2 : 1;
            Enqueue(next);
            Owners.Enqueue($"the work after the event {next}", () => LeaveOneBehindAsync(checkpoints));
        }
    }

    private Task RunAsync(LifeEvent next)
    {
        world.Count("life-cycle events");
        world.Member?.KeepDisk();
        return next switch
        {
            LifeEvent.Protocol or LifeEvent.Limits when world.Plan.KeepsTerms => RepeatTermsAsync(),
            // The simulated operator creates only independent keys, and a threshold key would need a key ceremony.
            LifeEvent.KeyRotation or LifeEvent.Admission or LifeEvent.Replacement or LifeEvent.Observers
                when !Current.Commitments.IsEmpty => RepeatTermsAsync(),
            LifeEvent.Protocol => ChangeProtocolAsync(),
            LifeEvent.Limits => ChangeLimitsAsync(),
            LifeEvent.KeyRotation => RenewKeysAsync(PickValidator()),
            LifeEvent.Admission => AdmitAsync(replaced: null),
            LifeEvent.Replacement => AdmitAsync(AreFoundersInPlace ? PickValidator() : null),
            LifeEvent.Move when AreFoundersInPlace && world.Plan.Replicas > 1 => MoveAsync(dice.Pick(Reliable)),
            LifeEvent.Observers when Current.Observers.IsEmpty => new ObserverNodeFaults(world, fault, dice).AddAsync(),
            LifeEvent.Upgrade when Current.StateMachineVersion < world.Workload.LatestVersion => UpgradeAsync(),
            LifeEvent.Backup => new BackupOperator(world).TakeAsync(),
            LifeEvent.Disaster or LifeEvent.Salvage when world.Workload.CanResume => new Disaster(world, next).RunAsync(),
            _ => Task.CompletedTask,
        };
    }

    private SimulatedNode PickValidator() =>
        world.Member?.Node is { } hostile && Current.Find(hostile.Id) is not null && dice.Chance(400) ? hostile : dice.Pick(Reliable);

    private async Task LeaveOneBehindAsync(int checkpoints)
    {
        var absent = dice.Pick(Reliable);
        var needed = absent.Drive.Blocks.CommittedHeight.Next;
        var comeBack = Current.Committee.MaxFaulty > 0 ? absent.ShutDown(losesPower: false) : null;
        world.Note($"the clients work{(comeBack is null ? "" : $", while {absent.Id} is down")}");
        await world.Workload.WorkAsync(Process, checkpoints * NodePlan.MinSnapshotBlocks);
        await Process.Delay(2 * Pause);
        if (comeBack is not null && Reliable.TrueForAll(HasPruned))
            world.Count("replicas left behind");
        comeBack?.Invoke();
        // The next event may begin while the replica is still catching up.
        await Process.Delay(dice.Between(TimeSpan.Zero, 3 * Pause));

        bool HasPruned(SimulatedNode node) => node.Process is null || node.Drive.Blocks.OldestHeight > needed;
    }

    private Task RepeatTermsAsync() => Owners.ChangeAsync("the same terms", NextEpoch.Draft(Current));

    private Task ChangeProtocolAsync()
    {
        var protocol = dice.Pick<string>([.. ProtocolRules.Names.Where(name => (name == "fast") == (Current.Protocol == "fast"))]);
        return Owners.ChangeAsync($"protocol {protocol}", NextEpoch.Draft(Current, protocol: protocol));
    }

    private Task ChangeLimitsAsync()
    {
        var limits = Current.Limits with
        {
            PagedCheckpoints = Current.Limits is { SignedCommands: true, PagedCheckpoints: false } && !world.Plan.IsPlain,
            MaxBlockCommands = dice.Pick([64, 4000]),
            TypedFormat = Current.Limits.SignedCommands ? ProtocolLimits.LatestTypedFormat : Current.Limits.TypedFormat,
            // Never reached, so the workload's checks still hold, but all nodes must agree on the accounts.
            StorageQuota = world.Plan.IsTyped && Current.Limits.StorageQuota is null ? ProtocolLimits.MaxStorageQuota : null,
            ResponseQuota = world.Plan.IsTyped && Current.Limits.ResponseQuota is null ? ProtocolLimits.MaxStorageQuota : null,
            HistoryQuota = Current.Limits is { Authorities: not null, HistoryQuota: null } ? ProtocolLimits.MaxStorageQuota : null,
        };
        return Owners.ChangeAsync("other snapshots and limits", NextEpoch.Draft(Current, limits: limits));
    }

    private Task RenewKeysAsync(SimulatedNode node)
    {
        var keys = Owners.NewKeys(node.Id);
        node.Keys.Add(keys);
        return ChangeEntryAsync($"new keys of {node.Id}", Operator.Describe(keys) with { Address = node.Address });
    }

    private Task ChangeEntryAsync(string what, Validator changed) => Owners.ChangeAsync(
        what, NextEpoch.Draft(Current, Current.Validators.Select(validator => validator.Replica == changed.Replica ? changed : validator)));

    private async Task AdmitAsync(SimulatedNode? replaced)
    {
        var keys = Owners.NewKeys(new ReplicaId(world.Nodes.Count));
        var staying = Current.Validators.Where(validator => validator.Replica != replaced?.Id);
        var owners = replaced is null || world.Plan.Values is null
            ? null
            : new Configuration.OwnerChanges { Replacements = [(replaced.Id, keys.Replica)] };
        var draft = NextEpoch.DraftWithObservers(Current, observers: null, [.. staying, Operator.Describe(keys)], owners: owners);
        var joining = world.AddNode(keys, draft);
        // A pending draft with all approvals would keep out those of a hostile member, and so hide their effects.
        if (world.Member is null && joining.Machine.Dice.Chance(250))
            await WrongKeyStart.RunAsync(world, joining, draft);
        joining.Start();
        await Owners.ChangeAsync(replaced is null ? $"{joining.Id} joins" : $"{joining.Id} replaces {replaced.Id}", draft);
        world.Count("admissions");
        if (replaced is { IsByzantine: true })
            world.Count("faulty replicas removed");
        // Clients that have only the genesis file find the chain through a founder, so the only one keeps running. So does a hostile one.
        if (replaced is null or { IsByzantine: true } || world.Plan.Replicas == 1)
            return;
        // The manual says to stop a former validator only when the new epoch runs on the others.
        foreach (var node in Owners.Validators.Where(node => !node.IsByzantine))
        {
            while ((await node.StatusAsync(Process))?.Epoch != Current.Epoch)
                await Process.Delay(Pause);
        }

        replaced.Leave();
    }

    private async Task MoveAsync(SimulatedNode node)
    {
        node.MoveTo($"10.2.{node.Id.Index}.{dice.Between(1, 250)}");
        world.Count("moves");
        if (dice.Chance(500))
            await ChangeEntryAsync($"the new address of {node.Id}", Current.Find(node.Id)! with { Address = node.Address });
    }

    /// <summary>Installs version 2 of the rules on one replica after the other, and activates it.</summary>
    private async Task UpgradeAsync()
    {
        // A restore can return to version 1 after all replicas have installed version 2.
        if (world.Plan.ActivatesEarly && Current.Committee.MaxFaulty > 0 && world.Nodes.All(node => node.Version == 1))
        {
            await Owners.ChangeAsync("version 2, too early", DraftUpgrade(), new EarlyActivation(world, dice).RunAsync);
            return;
        }

        foreach (var node in world.Nodes.Where(node => !node.HasLeft))
        {
            world.Note($"version 2 is installed on {node.Id}");
            node.Version = 2;
            node.Restart();
            await Process.Delay(dice.Between(Pause, 3 * Pause));
        }

        await Owners.ChangeAsync("version 2", DraftUpgrade());
    }

    private NextEpoch DraftUpgrade()
    {
        // The owners follow the review's advice, unless that would change the clients' rights.
        var limits = Current.Limits.TypedFormat == 2 ? Current.Limits with { TypedFormat = 3 } : null;
        return NextEpoch.Draft(Current, limits: limits, stateMachineVersion: 2);
    }
}
