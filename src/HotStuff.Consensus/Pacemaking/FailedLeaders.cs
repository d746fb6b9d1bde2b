namespace HotStuff.Consensus;

/// <summary>
/// Shortens the view timeout to an eighth for leaders that have failed, where the protocol cannot skip them, as in the one-round protocol.
/// A leader that has recovered may need longer on a slow network, so it gets the full timeout in every eighth rotation, or in every 64th
/// once it has failed 64 times.
/// </summary>
/// <remarks>
/// The view number determines those rotations. If each replica counted them itself, the counts would differ, and no quorum would wait the
/// full timeout in the same view.
/// </remarks>
internal sealed class FailedLeaders
{
    private const int Part = 8;
    private const int Many = Part * Part;

    private readonly Dictionary<ReplicaId, int> _failures = [];

    /// <summary>If more leaders than this have failed, the network was at fault, and no leader's timeout is shortened.</summary>
    public int MostFaulty { get; init; } = int.MaxValue;

    /// <summary>Records a leader's timeout.</summary>
    public void Add(ReplicaId leader) => _failures[leader] = _failures.GetValueOrDefault(leader) + 1;

    /// <summary>Clears the failures of a leader that succeeded.</summary>
    public void Remove(ReplicaId leader) => _failures.Remove(leader);

    /// <summary>The timeout, shortened for a failed leader.</summary>
    public TimeSpan TimeoutOf(ReplicaId leader, TimeSpan timeout) =>
        _failures.ContainsKey(leader) && _failures.Count <= MostFaulty ? timeout / Part : timeout;

    /// <summary>The leader's timeout in rotation number <paramref name="round"/>.</summary>
    public TimeSpan TimeoutOf(ReplicaId leader, long round, TimeSpan timeout) =>
        round % (_failures.GetValueOrDefault(leader) < Many ? Part : Many) == 0 ? timeout : TimeoutOf(leader, timeout);
}
