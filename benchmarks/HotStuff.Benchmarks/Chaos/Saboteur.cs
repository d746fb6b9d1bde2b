using System.Globalization;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Benchmarks;

/// <summary>An optional note on an action, and whether a replica refused to start with its disk.</summary>
internal readonly record struct SabotageOutcome(string? Words, bool Refused = false);

/// <summary>Injects a fault, then waits until the affected replicas run, are connected and have caught up.</summary>
internal sealed class Saboteur(ChaosCluster cluster, ClusterObserver observer, CancellationToken cancellationToken)
{
    private static readonly TimeSpan RecoveryBound = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan CrashBound = TimeSpan.FromSeconds(60);

    // The wait for a crash before storing fetched blocks. It is short, because a replica that missed no blocks never gets there.
    private static readonly TimeSpan PutBound = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FullBound = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);

    /// <exception cref="ProblemException">A replica stopped unexpectedly or did not recover.</exception>
    public Task<SabotageOutcome> DoAsync(ChaosAction action) => action switch
    {
        KillAction kill => KillAsync(kill.Victims, kill.Down),
        BlackoutAction blackout => KillAsync(blackout.Victims, blackout.Down),
        PowerLossAction power => CutPowerAsync(power),
        FreezeAction freeze => FreezeAsync(freeze),
        CrashAction die => DieAsync(die),
        DamageAction damage => DamageAsync(damage),
        ReplaceAction replace => ReplaceAsync(replace),
        FillAction fill => FillAsync(fill),
        _ => throw new ArgumentException($"unknown action: {action}", nameof(action)),
    };

    private async Task<SabotageOutcome> KillAsync(IReadOnlyList<ReplicaId> victims, TimeSpan down)
    {
        await Task.WhenAll(victims.Select(cluster.KillAsync));
        await Task.Delay(down, cancellationToken);
        await RestartAsync(victims);
        return default;
    }

    private async Task<SabotageOutcome> FreezeAsync(FreezeAction freeze)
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

        await RecoveredAsync(freeze.Victims, cancellationToken);
        return default;
    }

    private async Task<SabotageOutcome> DieAsync(CrashAction die)
    {
        await cluster.KillAsync(die.Victim);
        cluster.StartToCrash(die.Victim, die.Point);
        var exit = await cluster.ExitAsync(
            die.Victim, die.Point.Point == PersistencePoint.BeforePut ? PutBound : CrashBound, cancellationToken);
        if (exit is not null and not { Code: ReplicaExit.Killed })
            throw new ProblemException($"replica {die.Victim} should have crashed at {die.Point}, but stopped: {exit.Reason}");
        await cluster.KillAsync(die.Victim);
        await RestartAsync(die.Victims);
        return exit is null ? new SabotageOutcome($"it never reached {die.Point}") : default;
    }

    private async Task<SabotageOutcome> DamageAsync(DamageAction action)
    {
        var victim = action.Victim;
        await cluster.KillAsync(victim);
        var done = DiskFaults.Do(DataOf(victim), action.Damage, new Dice(action.Seed));
        cluster.Start(victim);
        if (await RefusalAsync(victim) is not { } refusal)
            return new SabotageOutcome(done ?? "nothing to damage");

        // Refusing a damaged disk is correct. An operator would replace the replica; here it restarts with an empty disk.
        DiskFaults.Empty(DataOf(victim));
        await RestartAsync(action.Victims);
        return new SabotageOutcome($"{done}; it refused to start ({refusal}) and came back with an empty disk", Refused: true);
    }

    private async Task<SabotageOutcome> FillAsync(FillAction fill)
    {
        if (!await SmallDisk.IsPossibleAsync())
            return new SabotageOutcome($"not done: {SmallDisk.Needs}");

        var victim = fill.Victim;
        await cluster.KillAsync(victim);
        string result;
        await using (var disk = await SmallDisk.MountAsync(DataOf(victim), cancellationToken))
        {
            try
            {
                await RestartAsync(fill.Victims);
                disk.Fill();
                result = await cluster.ExitAsync(victim, FullBound, cancellationToken) is { } exit
                    ? $"it stopped: {Short(exit.Reason, victim)}"
                    : "it kept running";
            }
            finally
            {
                await cluster.KillAsync(victim);
            }

            disk.Free();
        }

        await RestartAsync(fill.Victims);
        return new SabotageOutcome(result);
    }

    private Task RestartAsync(IReadOnlyList<ReplicaId> replicas)
    {
        foreach (var replica in replicas)
            cluster.Start(replica);
        return RecoveredAsync(replicas, cancellationToken);
    }

    /// <exception cref="ProblemException">One of the replicas stopped, or recovery timed out.</exception>
    private async Task RecoveredAsync(IReadOnlyList<ReplicaId> replicas, CancellationToken cancellation)
    {
        var polling = new Polling(RecoveryBound, cancellation) { Interval = Interval };
        while (await observer.UpToDateAsync(cancellation) is var recovered
            && replicas.Where(replica => !recovered.Contains(cluster.HolderOf(replica))).ToArray() is { Length: > 0 } behind)
        {
            cluster.RequireRunning(behind);
            await polling.PauseAsync($"{string.Join(", ", behind)} not recovered");
        }
    }

    private string DataOf(ReplicaId seat) => cluster.Directory.DataDirectory(cluster.HolderOf(seat));

    /// <summary>Returns a damaged replica's reason for refusing to start, or null once it has recovered.</summary>
    private async Task<string?> RefusalAsync(ReplicaId victim)
    {
        using var noLonger = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var whole = RecoveredAsync([victim], noLonger.Token);
        var exiting = cluster.ExitAsync(victim, RecoveryBound, noLonger.Token);
        await Task.WhenAny(whole, exiting);
        await noLonger.CancelAsync();
        // Check again whether the replica has exited, because either task may have noticed the exit first.
        if (await cluster.ExitAsync(victim, TimeSpan.Zero, CancellationToken.None) is not { } exit)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await whole.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (whole.IsCanceled)
                throw new ProblemException(
                    $"replica {victim} with a damaged disk has not recovered after {RecoveryBound.TotalSeconds:0} s");
            await whole;
            return null;
        }

        await Task.WhenAll(whole, exiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return exit.Code is ExitCode.Failed or ExitCode.BadUsage
            ? Short(exit.Reason, victim)
            : throw new ProblemException($"replica {victim} with a damaged disk exited with code {exit.Code}: {exit.Reason}");
    }

    /// <summary>Strips the replica's name, path and advice from an exit reason.</summary>
    private string Short(string reason, ReplicaId victim) =>
        reason.Replace($"replica {victim} stopped: ", "", StringComparison.Ordinal)
            .Replace(DataOf(victim), "its directory", StringComparison.Ordinal)
            .Split("): ", 2)[0] + (reason.Contains("): ", StringComparison.Ordinal) ? ")" : "");

    private async Task<SabotageOutcome> CutPowerAsync(PowerLossAction power)
    {
        if (!await PoweredDisk.IsPossibleAsync())
            return new SabotageOutcome($"not done: {PoweredDisk.Needs}");

        await Task.WhenAll(power.Victims.Select(cluster.KillAsync));
        await using (var disk = await PoweredDisk.MountAsync([.. power.Victims.Select(DataOf)]))
        {
            try
            {
                await RestartAsync(power.Victims);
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

        await RestartAsync(power.Victims);
        return default;
    }

    private async Task<SabotageOutcome> ReplaceAsync(ReplaceAction action)
    {
        if (cluster.ByzantineReplica == action.Victim)
            return new SabotageOutcome("not done: it is the Byzantine one");

        var current = (await observer.AskChainAsync(includeDigest: false, cancellationToken)).Configuration;
        var joining = new ReplicaId(current.NextReplica);
        var leaving = cluster.HolderOf(action.Victim);
        var members = MemberKeys.Make(
            current, [.. current.Validators.Where(validator => validator.Replica != leaving)], [(joining, cluster.AddressOf(joining))]);
        ReplicaKeyFile.Save(cluster.Directory.KeyFile(joining), members.Keys[0]);
        foreach (var share in members.Shares)
        {
            var file = cluster.Directory.KeyFile(share.Replica);
            ReplicaKeyFile.Save(RenewedKeyFile.NameOf(file), ReplicaKeyFile.Read(file, current).WithShare(share.Secret));
        }

        var draft = NextEpoch.Draft(current, members.Validators, commitments: members.Commitments);
        foreach (var member in current.Committee.Validators.Append(joining))
        {
            using var signer = ReplicaKeyFile.LoadOfAnyEpoch(cluster.Directory.KeyFile(member), current);
            draft = draft.Approve(signer);
        }

        draft.Save(cluster.Directory.EpochFile(joining));
        var joined = cluster.Join(joining);
        await cluster.KillAsync(action.Killed);
        await BeginAsync(draft);
        cluster.Start(action.Killed);
        await IndependentAsync(draft.Configuration);
        await cluster.ReplaceAsync(action.Victim, joined);
        await RecoveredAsync([.. cluster.Genesis.Committee.Validators], cancellationToken);
        foreach (var file in members.Shares.Select(share => cluster.Directory.KeyFile(share.Replica)))
            File.Move(RenewedKeyFile.NameOf(file), file, overwrite: true);
        return new SabotageOutcome($"{joining} took the place of {leaving}");
    }

    private async Task BeginAsync(NextEpoch next)
    {
        var polling = new Polling(RecoveryBound, cancellationToken) { Interval = Interval };
        var submission = new EpochSubmission(observer.Options, next, PutBound);
        while (await submission.ProposeAsync(TimeSpan.Zero, cancellationToken) is { Stage: not EpochStage.AlreadyBegun } outcome)
            await polling.PauseAsync($"epoch {next.Configuration.Epoch.Number} has not begun: {outcome.Reason ?? "it was submitted"}");
    }

    /// <summary>Waits until a quorum has a checkpoint of the new epoch, so that former members can stop.</summary>
    private async Task IndependentAsync(EpochConfiguration epoch)
    {
        var polling = new Polling(RecoveryBound, cancellationToken) { Interval = Interval };
        while (true)
        {
            var status = await observer.AskChainAsync(includeDigest: false, cancellationToken);
            if (status.Replicas.Count(replica => replica?.Checkpoint > status.Epochs?.End?.Statement.Height) >= epoch.Committee.Quorum)
                return;
            await polling.PauseAsync($"the replicas of epoch {epoch.Epoch.Number} have no checkpoint");
        }
    }
}

/// <summary>Damages a stopped replica's files.</summary>
internal static class DiskFaults
{
    // Roughly the bytes that a device may lose after acknowledging them.
    private const int Tail = 4096;
    private const int MaxFlips = 8;

    /// <summary>Damages a data directory and describes the damage; null if there is no suitable file.</summary>
    public static string? Do(string directory, DiskDamage damage, Dice dice) => damage switch
    {
        DiskDamage.FlipLogTail => Newest(directory, "*.log") is { } log ? Flip(log, dice, Tail) : null,
        DiskDamage.CutLogTail => Newest(directory, "*.log") is { } log ? Cut(log, dice) : null,
        DiskDamage.FlipSnapshot => Newest(Path.Combine(directory, "snapshots"), "*") is { } file ? Flip(file, dice, int.MaxValue) : null,
        DiskDamage.FlipState => FlipState(Path.Combine(directory, "state")),
        _ => Empty(directory),
    };

    public static string Empty(string directory)
    {
        Directory.Delete(directory, recursive: true);
        return "emptied";
    }

    /// <summary>The highest-numbered non-empty file.</summary>
    private static FileInfo? Newest(string directory, string pattern) => !Directory.Exists(directory)
        ? null
        : new DirectoryInfo(directory).GetFiles(pattern, SearchOption.AllDirectories)
            .Where(file => file.Length > 0)
            .OrderBy(file => file.Name.Length).ThenBy(file => file.Name, StringComparer.Ordinal)
            .LastOrDefault();

    private static string Flip(FileInfo file, Dice dice, int tail)
    {
        using var stream = file.Open(FileMode.Open, FileAccess.ReadWrite);
        var range = (int)Math.Min(Math.Min(stream.Length, tail), int.MaxValue - 1);
        var flips = dice.Between(1, MaxFlips);
        for (var i = 0; i < flips; i++)
        {
            stream.Position = stream.Length - 1 - dice.Below(range);
            var old = stream.ReadByte();
            stream.Position--;
            stream.WriteByte((byte)(old ^ dice.Between(1, byte.MaxValue)));
        }

        return string.Create(CultureInfo.InvariantCulture, $"{flips} of {stream.Length} bytes of {file.Name} flipped");
    }

    /// <summary>
    /// Damages the first block of every table, so that the next startup detects the damage. Checkpoints share these files.
    /// </summary>
    private static string? FlipState(string directory)
    {
        var tables = Directory.Exists(directory) ? Directory.GetFiles(directory, "*.sst", SearchOption.AllDirectories) : [];
        foreach (var table in tables)
        {
            using var stream = File.OpenWrite(table);
            stream.Write("damaged"u8);
        }

        return tables.Length == 0 ? null : "all tables of its state and its checkpoints damaged";
    }

    private static string Cut(FileInfo file, Dice dice)
    {
        using var stream = file.Open(FileMode.Open, FileAccess.ReadWrite);
        var less = 1 + dice.Below((int)Math.Min(stream.Length, Tail));
        stream.SetLength(stream.Length - less);
        return string.Create(CultureInfo.InvariantCulture, $"{less} bytes cut off {file.Name}");
    }
}
