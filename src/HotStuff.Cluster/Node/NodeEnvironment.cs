using System.Diagnostics;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// The one place from which a node gets its clock, randomness, scheduler, links and stores. This class provides the real ones, and the
/// node simulator overrides them.
/// </summary>
internal class NodeEnvironment(HostRuntime runtime) : ActorEnvironment(runtime)
{
    private static readonly TimeSpan BetweenPeaks = TimeSpan.FromSeconds(1);

    private PeakMemory? _peak;

    public static NodeEnvironment Real { get; } = new(HostRuntime.Default);

    /// <summary>False if all actors share one thread, so that none could notice a hang.</summary>
    public virtual bool WatchesExecutor => true;

    /// <summary>The epoch that the operator has given to this replica; null if none.</summary>
    public virtual NextEpoch? LoadNextEpoch(NodeSettings settings) => settings.NextEpochFile is { } file ? NextEpoch.Load(file) : null;

    public virtual IReplicaStore OpenStore(NodeSettings settings, Genesis genesis, ReplicaId self)
    {
        var directory = settings.Durability == Durability.Memory ? null : settings.DataDirectory;
        if (directory is not null)
            RestoredStore.RequireFinished(directory);
        return ReplicaStores.Open(directory, settings.Durability, genesis.ChainId, self, genesis.Limits);
    }

    /// <summary>Consumes the replica's <see cref="FirstStart"/>; false if it has none.</summary>
    /// <remarks>Keys in a signer process or a pipe have no folder here, so the genesis file's folder counts too.</remarks>
    public virtual bool TakeFirstStart(NodeSettings settings, IReplicaSigner signer) =>
        (signer is ReplicaSigner own && own.FirstStart.Take()) || FirstStart.Beside(settings.GenesisFile, signer.Replica).Take();

    /// <summary>Null if the node has no data directory.</summary>
    public virtual MachineFile? OpenMachineFile(NodeSettings settings) =>
        settings.Durability == Durability.Memory ? null : new MachineFile(settings.DataDirectory);

    public virtual IStateDisk OpenStateDisk(NodeSettings settings) => settings.Durability == Durability.Memory
        ? new MemoryDisk()
        : new RocksDisk(Path.GetFullPath(Path.Combine(settings.DataDirectory, "state")), settings.State.CacheBytes)
        {
            ServesCommands = settings.State.IsOnDisk,
        };

    public virtual IChecksumDisk OpenChecksums(NodeSettings settings) =>
        settings.Durability == Durability.Memory ? new MemoryChecksums() : new ChecksumFolder(settings.DataDirectory);

    public virtual string BuildOf(IStateMachine machine) => ProgramBuild.Of(machine);

    /// <summary>Null if the node keeps no archive.</summary>
    public virtual ArchivedStore? OpenArchive(NodeSettings settings, Genesis genesis, IReplicaStore blocks, KnownEpochs epochs) =>
        settings.ArchiveDirectory is { } path
            ? new ArchivedStore(blocks, new ArchiveDirectory(path, settings.DataDirectory, Runtime, new ArchiveDisk()), genesis, epochs)
            : null;

    public virtual LastBackup OpenLastBackup(NodeSettings settings) =>
        new(settings.Durability == Durability.Memory ? null : settings.DataDirectory, Runtime.Time);

    public virtual ProcessUsage MeasureProcess()
    {
        var cpu = Environment.CpuUsage;
        var resident = Environment.WorkingSet;
        return new ProcessUsage(
            cpu.TotalTime,
            cpu.UserTime,
            resident,
            Math.Max(resident, RecentPeak()),
            GC.GetTotalPauseDuration(),
            GC.CollectionCount(0),
            GC.GetTotalAllocatedBytes());
    }

    // On Linux, Process reads one file per thread. The value is cached, because every client that was idle requests a status.
    private long RecentPeak()
    {
        if (_peak is { } known && Runtime.Time.GetElapsedTime(known.At) < BetweenPeaks)
            return known.Bytes;
        using var process = Process.GetCurrentProcess();
        return (_peak = new PeakMemory(process.PeakWorkingSet64, Runtime.Time.GetTimestamp())).Bytes;
    }

    private sealed record PeakMemory(long Bytes, long At);
}

/// <summary>What a node's process has used since it started.</summary>
internal readonly record struct ProcessUsage(
    TimeSpan Cpu, TimeSpan UserCpu, long ResidentBytes, long PeakResidentBytes, TimeSpan GcPause, int GcCount, long AllocatedBytes);
