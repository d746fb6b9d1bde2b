using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>An optional note on an action, and whether a replica refused to start with its disk.</summary>
internal readonly record struct SabotageOutcome(string? Words, bool Refused = false);

/// <summary>Injects a fault, then waits until the affected replicas run, are connected and have caught up.</summary>
/// <remarks>A null network means the host's own.</remarks>
internal sealed partial class Saboteur(LocalCluster cluster, ClusterObserver observer, VirtualSwitch? network)
{
    private static readonly TimeSpan WholeBound = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan DeathBound = TimeSpan.FromSeconds(60);

    // Short, because a replica that missed no blocks never calls Put.
    private static readonly TimeSpan PutBound = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FullBound = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);

    /// <summary>This process's port of the switch.</summary>
    private int ClientPort => cluster.Genesis.Committee.Size;

    /// <exception cref="ProblemException">A replica stopped unexpectedly or did not recover.</exception>
    public Task<SabotageOutcome> DoAsync(ChaosAction action, CancellationToken cancellationToken)
    {
        RequireAllRun();
        return DispatchAsync(action, cancellationToken);
    }

    public void RequireAllRun()
    {
        if (cluster.Genesis.Committee.Members.Select(cluster.Problem).FirstOrDefault(line => line is not null) is { } problem)
            throw new ProblemException(problem);
    }

    private Task<SabotageOutcome> DispatchAsync(ChaosAction action, CancellationToken cancellationToken) => action switch
    {
        KillAction kill => KillAsync(kill.Victims, kill.Down, cancellationToken),
        BlackoutAction blackout => KillAsync(blackout.Victims, blackout.Down, cancellationToken),
        PowerLossAction power => CutPowerAsync(power, cancellationToken),
        FreezeAction freeze => FreezeAsync(freeze, cancellationToken),
        DieAction die => DieAsync(die, cancellationToken),
        DamageAction damage => DamageAsync(damage, cancellationToken),
        ReplaceAction replace => ReplaceAsync(replace, cancellationToken),
        FillAction fill => FillAsync(fill, cancellationToken),
        IsolateAction isolate => BadNetworkAsync(
            NetworkConditions.Cut([isolate.Victim.Index], Enumerable.Range(0, ClientPort + 1)), isolate.Duration, cancellationToken),
        SplitAction split => BadNetworkAsync(
            NetworkConditions.Cut(split.Victims.Select(id => id.Index), Enumerable.Range(0, ClientPort)),
            split.Duration,
            cancellationToken),
        WeatherAction weather => BadNetworkAsync(
            NetworkConditions.Fine with { Delay = weather.Delay, Loss = weather.LossPercent / 100.0 }, weather.Duration, cancellationToken),
        _ => throw new ArgumentException($"nobody knows how to {action}", nameof(action)),
    };

    private async Task<SabotageOutcome> KillAsync(IReadOnlyList<ReplicaId> victims, TimeSpan down, CancellationToken cancellationToken)
    {
        await Task.WhenAll(victims.Select(cluster.KillAsync));
        await Task.Delay(down, cancellationToken);
        foreach (var victim in victims)
            cluster.Start(victim);
        await WholeAsync(victims, cancellationToken);
        return default;
    }

    private async Task<SabotageOutcome> FreezeAsync(FreezeAction freeze, CancellationToken cancellationToken)
    {
        var processes = freeze.Victims.Select(victim => cluster.ProcessId(victim)!.Value).ToArray();
        foreach (var process in processes)
            ProcessSignals.Freeze(process);
        try
        {
            await Task.Delay(freeze.Duration, cancellationToken);
        }
        finally
        {
            foreach (var process in processes)
                ProcessSignals.Thaw(process);
        }

        await WholeAsync(freeze.Victims, cancellationToken);
        return default;
    }

    private async Task<SabotageOutcome> DieAsync(DieAction die, CancellationToken cancellationToken)
    {
        await cluster.KillAsync(die.Victim);
        cluster.Start(die.Victim, "--die-at", die.Point.ToString());
        var exit = await cluster.ExitAsync(
            die.Victim, die.Point.Point == PersistencePoint.BeforePut ? PutBound : DeathBound, cancellationToken);
        if (exit is not null and not { Code: ReplicaExit.Killed })
            throw new ProblemException($"replica {die.Victim} was to die at {die.Point}, and stopped: {exit.Reason}");
        await cluster.KillAsync(die.Victim);
        cluster.Start(die.Victim);
        await WholeAsync(die.Victims, cancellationToken);
        return exit is null ? new SabotageOutcome($"it never got to {die.Point}") : default;
    }

    private async Task<SabotageOutcome> DamageAsync(DamageAction action, CancellationToken cancellationToken)
    {
        var victim = action.Victim;
        await cluster.KillAsync(victim);
        var done = DiskFaults.Do(cluster.Directory.DataDirectory(cluster.HolderOf(victim)), action.Damage, new Dice(action.Seed));
        cluster.Start(victim);
        if (await RefusalAsync(victim, cancellationToken) is not { } refusal)
            return new SabotageOutcome(done ?? "there was none");

        // Refusing a damaged disk is correct. An operator would replace the replica; here it restarts with an empty disk.
        DiskFaults.Do(cluster.Directory.DataDirectory(cluster.HolderOf(victim)), DiskDamage.Empty, new Dice(action.Seed));
        cluster.Start(victim);
        await WholeAsync(action.Victims, cancellationToken);
        return new SabotageOutcome($"{done}; it refused to start ({refusal}) and came back with an empty disk", Refused: true);
    }

    private async Task<SabotageOutcome> FillAsync(FillAction fill, CancellationToken cancellationToken)
    {
        if (!SmallDisk.IsPossible)
            return new SabotageOutcome($"not done: {SmallDisk.Needs}");

        var victim = fill.Victim;
        await cluster.KillAsync(victim);
        string result;
        await using (var disk = await SmallDisk.MountAsync(cluster.Directory.DataDirectory(cluster.HolderOf(victim)), cancellationToken))
        {
            try
            {
                cluster.Start(victim);
                await WholeAsync(fill.Victims, cancellationToken);
                disk.Fill();
                result = await cluster.ExitAsync(victim, FullBound, cancellationToken) is { } exit
                    ? $"it stopped: {Short(exit.Reason, victim)}"
                    : "it went on";
            }
            finally
            {
                await cluster.KillAsync(victim);
            }

            disk.Free();
        }

        cluster.Start(victim);
        await WholeAsync(fill.Victims, cancellationToken);
        return new SabotageOutcome(result);
    }

    private async Task<SabotageOutcome> BadNetworkAsync(
        NetworkConditions conditions, TimeSpan duration, CancellationToken cancellationToken)
    {
        if (network is null)
            throw new InvalidOperationException("the machine's own network is not to be touched");
        network.Conditions = conditions;
        await Task.Delay(duration, cancellationToken);
        network.Conditions = NetworkConditions.Fine;
        await WholeAsync([.. cluster.Genesis.Committee.Members], cancellationToken);
        return default;
    }

    /// <summary>Waits until the replicas have recovered.</summary>
    /// <exception cref="ProblemException">One of them stopped, or it takes too long.</exception>
    private async Task WholeAsync(IReadOnlyList<ReplicaId> replicas, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (await IncompleteAsync(replicas, cancellationToken) is { Length: > 0 } incomplete)
        {
            if (incomplete.Select(cluster.Problem).FirstOrDefault(line => line is not null) is { } problem)
                throw new ProblemException(problem);
            if (Stopwatch.GetElapsedTime(start) > WholeBound)
                throw new ProblemException($"{string.Join(", ", incomplete)} not whole after {WholeBound.TotalSeconds:0} s");
            await Task.Delay(Interval, cancellationToken);
        }
    }

    private async Task<ReplicaId[]> IncompleteAsync(IReadOnlyList<ReplicaId> replicas, CancellationToken cancellationToken)
    {
        var complete = await observer.UpToDateAsync(cancellationToken);
        return [.. replicas.Where(replica => !complete.Contains(cluster.HolderOf(replica)))];
    }

    /// <summary>Returns a damaged replica's reason for refusing to start, or null once it has recovered.</summary>
    private async Task<string?> RefusalAsync(ReplicaId victim, CancellationToken cancellationToken)
    {
        using var noLonger = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var whole = WholeAsync([victim], noLonger.Token);
        var exiting = cluster.ExitAsync(victim, WholeBound, noLonger.Token);
        await Task.WhenAny(whole, exiting);
        await noLonger.CancelAsync();
        // Either task may have noticed the exit first.
        if (await cluster.ExitAsync(victim, TimeSpan.Zero, CancellationToken.None) is not { } exit)
        {
            await whole;
            return null;
        }

        await Task.WhenAll(whole, exiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return exit.Code is ExitCode.Failed or ExitCode.BadUsage
            ? Short(exit.Reason, victim)
            : throw new ProblemException($"replica {victim} with a damaged disk ended with exit code {exit.Code}: {exit.Reason}");
    }

    /// <summary>Strips the replica's name, path and advice from an exit reason.</summary>
    private string Short(string reason, ReplicaId victim) =>
        reason.Replace($"replica {victim} stopped: ", "", StringComparison.Ordinal)
            .Replace(cluster.Directory.DataDirectory(cluster.HolderOf(victim)), "its directory", StringComparison.Ordinal)
            .Split("): ", 2)[0] + (reason.Contains("): ", StringComparison.Ordinal) ? ")" : "");
}

/// <summary>Cuts the power of all machines.</summary>
internal sealed partial class Saboteur
{
    private async Task<SabotageOutcome> CutPowerAsync(PowerLossAction power, CancellationToken cancellationToken)
    {
        if (!await PoweredDisk.IsPossibleAsync())
            return new SabotageOutcome($"not done: {PoweredDisk.Needs}");

        await Task.WhenAll(power.Victims.Select(cluster.KillAsync));
        var directories = power.Victims.Select(victim => cluster.Directory.DataDirectory(cluster.HolderOf(victim)));
        await using (var disk = await PoweredDisk.MountAsync([.. directories]))
        {
            try
            {
                foreach (var victim in power.Victims)
                    cluster.Start(victim);
                await WholeAsync(power.Victims, cancellationToken);
                await Task.Delay(power.After, cancellationToken);
                foreach (var victim in power.Victims)
                    ProcessSignals.Freeze(cluster.ProcessId(victim)!.Value);
                disk.LosePower();
            }
            finally
            {
                await Task.WhenAll(power.Victims.Select(cluster.KillAsync));
            }
        }

        foreach (var victim in power.Victims)
            cluster.Start(victim);
        await WholeAsync(power.Victims, cancellationToken);
        return default;
    }
}

/// <content>Replaces replicas as operators do.</content>
internal sealed partial class Saboteur
{
    private async Task<SabotageOutcome> ReplaceAsync(ReplaceAction action, CancellationToken cancellationToken)
    {
        if (cluster.Traitor is { } traitor && traitor.Replica == action.Victim)
            return new SabotageOutcome("not done: it is the Byzantine one");

        var present = (await observer.AskChainAsync(includeDigest: false, cancellationToken)).Configuration;
        var joining = new ReplicaId(present.NextReplica);
        var leaving = cluster.HolderOf(action.Victim);
        var members = MemberKeys.Make(
            present, [.. present.Validators.Where(validator => validator.Replica != leaving)], [(joining, cluster.AddressOf(joining))]);
        ReplicaKeyFile.Save(cluster.Directory.KeyFile(joining), members.Keys[0]);
        foreach (var share in members.Shares)
        {
            var file = cluster.Directory.KeyFile(share.Replica);
            ReplicaKeyFile.Save(RenewedKeyFile.NameOf(file), ReplicaKeyFile.Read(file, present).WithShare(share.Secret));
        }

        var draft = NextEpoch.Draft(present, members.Validators, commitments: members.Commitments);
        foreach (var member in present.Committee.Members.Append(joining))
        {
            using var signer = ReplicaKeyFile.LoadOfAnyEpoch(cluster.Directory.KeyFile(member), present);
            draft = draft.Approve(signer);
        }

        draft.Save(cluster.Directory.EpochFile(joining));
        var joined = cluster.Join(joining);
        await cluster.KillAsync(action.Killed);
        await BeginAsync(draft, cancellationToken);
        cluster.Start(action.Killed);
        await IndependentAsync(draft.Configuration, cancellationToken);
        await cluster.ReplaceAsync(action.Victim, joined);
        await WholeAsync([.. cluster.Genesis.Committee.Members], cancellationToken);
        foreach (var file in members.Shares.Select(share => cluster.Directory.KeyFile(share.Replica)))
            File.Move(RenewedKeyFile.NameOf(file), file, overwrite: true);
        return new SabotageOutcome($"{joining} took the place of {leaving}");
    }

    private async Task BeginAsync(NextEpoch next, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while ((await observer.AskChainAsync(includeDigest: false, cancellationToken)).Configuration.Epoch < next.Configuration.Epoch)
        {
            if (Stopwatch.GetElapsedTime(start) > WholeBound)
                throw new ProblemException($"epoch {next.Configuration.Epoch.Number} has not begun after {WholeBound.TotalSeconds:0} s");
            await HotStuffClient.ProposeEpochAsync(observer.Options, next, PutBound, cancellationToken);
            await Task.Delay(Interval, cancellationToken);
        }
    }

    /// <summary>Waits until a quorum has a checkpoint of the new epoch, so that former members can stop.</summary>
    private async Task IndependentAsync(EpochConfiguration epoch, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var status = await observer.AskChainAsync(includeDigest: false, cancellationToken);
            if (status.Replicas.Count(replica => replica?.Checkpoint > status.Epochs?.End?.Statement.Height) >= epoch.Committee.Quorum)
                return;
            if (Stopwatch.GetElapsedTime(start) > WholeBound)
                throw new ProblemException(
                    $"the replicas of epoch {epoch.Epoch.Number} have no checkpoint after {WholeBound.TotalSeconds:0} s");
            await Task.Delay(Interval, cancellationToken);
        }
    }
}
