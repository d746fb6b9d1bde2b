using System.Text.Json;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Executes the blocks of a copied data directory and writes a <see cref="Transcript"/>. Binaries of different versions read the plan's
/// file, so members may only be added.
/// </summary>
internal sealed record RehearsalPlan(string GenesisFile, string DataDirectory, string TranscriptFile)
{
    /// <summary>The environment variable that names the plan's file.</summary>
    public const string Variable = "HOTSTUFF__REHEARSAL_FILE";

    /// <summary>Whether the versions that are not in force yet begin after the replay.</summary>
    public bool BeginsVersions { get; init; }

    /// <summary>Whether ordered reads are left out, unless their results are replicated state.</summary>
    public bool SkipsReads { get; init; }

    /// <summary>Whether the transcript has only the digests of commands, because describing one costs more than executing it.</summary>
    public bool IsBrief { get; init; }

    /// <summary>The last block to execute, whose commands a brief transcript describes too; null for all blocks.</summary>
    public long? DescribedBlock { get; init; }

    /// <inheritdoc cref="ReplayOptions.MaxMemoryBytes"/>
    internal long MaxMemoryBytes { get; init; } = ReplayOptions.DefaultMaxMemoryBytes;

    public static RehearsalPlan Load(string path) => JsonSerializer.Deserialize<RehearsalPlan>(File.ReadAllBytes(path))!;

    public void Save(string path) => File.WriteAllBytes(path, JsonSerializer.SerializeToUtf8Bytes(this));

    /// <summary>Starts from genesis or the oldest snapshot. The blocks, snapshots and entries in the directory are not modified.</summary>
    /// <exception cref="HotStuffException">The files are missing, in use, damaged, or of another chain.</exception>
    public void Run(IStateMachine machine, WorkProgress? progress = null)
    {
        // The commands before a crash or a hang are compared too.
        using var lines = new StreamWriter(TranscriptFile) { AutoFlush = progress?.Running is not null };
        var transcript = new Transcript(lines, machine) { DescribesFrom = IsBrief ? DescribedBlock ?? long.MaxValue : 0 };
        var options = new ReplayOptions
        {
            Progress = progress ?? WorkProgress.None,
            MaxMemoryBytes = MaxMemoryBytes,
            Until = new(Height: DescribedBlock),
        };
        using var offline = OfflineState.OfDirectory(Genesis.Load(GenesisFile), DataDirectory, machine, options);
        offline.State.Guard.SkipsReadsOf = _ => SkipsReads;
        try
        {
            offline.RestoreOldest();
            transcript.Begin(offline.State);
            offline.ExecuteAll();
            if (DescribedBlock is not null)
                return;
            transcript.End(offline.State.Height, offline.State.Digest());
            if (BeginsVersions)
                transcript.BeginVersions(offline, HostRuntime.Default.Time);
        }
        catch (StoreException problem) when (problem.IsDifferentReplay)
        {
            // The block's commands are in the transcript, so a difference between the programs is still found first.
            transcript.Differ(offline.State.Height);
        }
        catch (Exception exception) when (exception is not StoreException && !offline.Progress.IsInterrupted)
        {
            transcript.Fail(exception);
        }
    }
}
