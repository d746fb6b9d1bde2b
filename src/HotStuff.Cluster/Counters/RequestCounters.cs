using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Counts a service's requests by name and outcome. Only the executor writes, and any thread may read.</summary>
internal sealed class RequestCounters(IRequestLabels labels)
{
    public static readonly IReadOnlyList<RequestOutcome> Outcomes = Enum.GetValues<RequestOutcome>();

    private readonly long[,] _counts = new long[labels.Names.Count, Outcomes.Count];
    private readonly long[] _ticks = new long[labels.Names.Count];

    public IRequestLabels Labels => labels;

    /// <summary>Counts a request, by the index of its name.</summary>
    public void Add(int name, RequestOutcome outcome, TimeSpan took)
    {
        Volatile.Write(ref _counts[name, (int)outcome], _counts[name, (int)outcome] + 1);
        Volatile.Write(ref _ticks[name], _ticks[name] + took.Ticks);
    }

    public long CountOf(int name, RequestOutcome outcome) => Volatile.Read(ref _counts[name, (int)outcome]);

    public TimeSpan TimeOf(int name) => TimeSpan.FromTicks(Volatile.Read(ref _ticks[name]));
}
