using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Work on files that needs a state machine. A command does it itself, or passes it to a service's program as a file.</summary>
[JsonDerivedType(typeof(AuditPlan), "audit")]
[JsonDerivedType(typeof(DescriptionPlan), "description")]
[JsonDerivedType(typeof(DrillPlan), "drill")]
[JsonDerivedType(typeof(ValueDrillPlan), "drill-with-values")]
[JsonDerivedType(typeof(ExportPlan), "export")]
[JsonDerivedType(typeof(RowHistoryPlan), "history")]
[JsonDerivedType(typeof(InspectionPlan), "inspection")]
[JsonDerivedType(typeof(PartialRowHistoryPlan), "history-with-since-or-until")]
internal abstract record OfflinePlan(string GenesisFile)
{
    /// <summary>The environment variable that names the plan's file.</summary>
    public const string Variable = "HOTSTUFF__OFFLINE_FILE";

    [JsonIgnore]
    public WorkProgress Progress { get; init; } = WorkProgress.None;

    /// <summary>Whether a block may produce something else than its stored checksum says.</summary>
    public bool IgnoresChecksums { get; init; }

    /// <inheritdoc cref="ReplayOptions.MaxMemoryBytes"/>
    internal long MaxMemoryBytes { get; init; } = ReplayOptions.DefaultMaxMemoryBytes;

    protected ReplayOptions Replay => new() { Progress = Progress, IgnoresChecksums = IgnoresChecksums, MaxMemoryBytes = MaxMemoryBytes };

    /// <summary>The file that shows that a program has started, and has begun the work.</summary>
    public static string BegunFileOf(string planFile) => planFile + ".begun";

    /// <summary>The file in which a program leaves the result of <see cref="Run"/>. Its own output may contain anything.</summary>
    public static string ReportFileOf(string planFile) => planFile + ".report";

    /// <summary>Runs in the service's program.</summary>
    public static void RunFile(string planFile, IStateMachine machine, WorkProgress progress)
    {
        File.WriteAllBytes(BegunFileOf(planFile), []);
        var plan = JsonSerializer.Deserialize<OfflinePlan>(File.ReadAllBytes(planFile))! with { Progress = progress };
        File.WriteAllText(ReportFileOf(planFile), plan.Run(machine));
    }

    public void Save(string planFile) => File.WriteAllBytes(planFile, JsonSerializer.SerializeToUtf8Bytes(this));

    /// <summary>Returns a short report. Large output goes to a file that the plan names.</summary>
    /// <exception cref="HotStuffException">The work failed, for the reason in the message.</exception>
    public abstract string Run(IStateMachine machine);
}
