namespace HotStuff.Simulation;

/// <summary>Event counts, which keep an uneventful run from passing as evidence of safety.</summary>
internal sealed class WorldCounters
{
    /// <summary>Events that replicas handled.</summary>
    public long Steps { get; set; }

    /// <summary>Committed blocks.</summary>
    public long Commits { get; set; }

    /// <summary>Distinct committed commands.</summary>
    public long Commands { get; set; }

    /// <summary>The highest view that an honest replica entered.</summary>
    public long Views { get; set; }

    /// <summary>Views that ended in a timeout certificate.</summary>
    public long ViewChanges { get; set; }

    /// <summary>Messages lost.</summary>
    public long Lost { get; set; }

    /// <summary>Messages dropped by partitions.</summary>
    public long CutOff { get; set; }

    /// <summary>Messages dropped by filters.</summary>
    public long Filtered { get; set; }

    /// <summary>Messages that arrived twice.</summary>
    public long Duplicated { get; set; }

    /// <summary>Messages reordered on their link.</summary>
    public long Overtaken { get; set; }

    /// <summary>Crashes of replicas.</summary>
    public long Crashes { get; set; }

    /// <summary>Crashes between the effects of one event.</summary>
    public long CrashesBetweenEffects { get; set; }

    /// <summary>Outages of all replicas.</summary>
    public long AllDown { get; set; }

    /// <summary>Writes lost in crashes.</summary>
    public long LostWrites { get; set; }

    /// <summary>Disk rollbacks.</summary>
    public long Restored { get; set; }

    /// <summary>Epoch changes.</summary>
    public long Epochs { get; set; }

    /// <summary>Byzantine protocol deviations.</summary>
    public long ByzantineActs { get; set; }

    /// <summary>Client retries.</summary>
    public long Resends { get; set; }

    /// <summary>Acknowledged commands.</summary>
    public long Acknowledged { get; set; }

    /// <summary>Longest time from GST to view synchronization.</summary>
    public TimeSpan LongestSync { get; set; }

    /// <summary>The maximum number of views from submission or GST until all honest replicas executed a command.</summary>
    public long MostViewsToExecute { get; set; }

    /// <summary>Honest steps replayed through the model of docs/internals/proofs.md.</summary>
    public long ModelSteps { get; set; }

    /// <summary>Runs where replay stopped because faults exceeded the model's assumptions.</summary>
    public long BeyondModel { get; set; }

    /// <summary>Merges another run's counters.</summary>
    public void Add(WorldCounters other)
    {
        Steps += other.Steps;
        Commits += other.Commits;
        Commands += other.Commands;
        Views += other.Views;
        ViewChanges += other.ViewChanges;
        Lost += other.Lost;
        CutOff += other.CutOff;
        Filtered += other.Filtered;
        Duplicated += other.Duplicated;
        Overtaken += other.Overtaken;
        Crashes += other.Crashes;
        CrashesBetweenEffects += other.CrashesBetweenEffects;
        AllDown += other.AllDown;
        LostWrites += other.LostWrites;
        Restored += other.Restored;
        Epochs += other.Epochs;
        ByzantineActs += other.ByzantineActs;
        Resends += other.Resends;
        Acknowledged += other.Acknowledged;
        ModelSteps += other.ModelSteps;
        BeyondModel += other.BeyondModel;
        LongestSync = LongestSync > other.LongestSync ? LongestSync : other.LongestSync;
        MostViewsToExecute = Math.Max(MostViewsToExecute, other.MostViewsToExecute);
    }

    /// <summary>Each counter with its name, in a fixed order.</summary>
    public IReadOnlyList<(string Name, long Value)> Figures() =>
    [
        ("steps", Steps), ("commits", Commits), ("commands", Commands), ("views", Views), ("view changes", ViewChanges), ("lost", Lost),
        ("cut off", CutOff), ("filtered", Filtered), ("duplicated", Duplicated), ("overtaken", Overtaken), ("crashes", Crashes),
        ("crashes between effects", CrashesBetweenEffects), ("all down", AllDown), ("lost writes", LostWrites), ("restored", Restored),
        ("epochs", Epochs), ("Byzantine acts", ByzantineActs), ("resends", Resends), ("acknowledged", Acknowledged),
    ];
}
