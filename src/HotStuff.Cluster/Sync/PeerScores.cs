using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Ranks peers for catch-up requests: fast ones first, lying or silent ones last. No peer is excluded, since the rest may be worse. The
/// caller supplies the time.
/// </summary>
internal sealed class PeerScores
{
    /// <summary>Penalty for an invalid reply.</summary>
    public static readonly TimeSpan LiarAvoided = TimeSpan.FromMinutes(5);

    /// <summary>Penalty for no reply. It doubles with each consecutive failure, up to <see cref="LiarAvoided"/>.</summary>
    public static readonly TimeSpan SilentAvoided = TimeSpan.FromSeconds(1);

    // A peer is slow when it takes so many times as long as the quickest, and this much longer.
    private const int SlowFactor = 4;
    private static readonly TimeSpan SlowMargin = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<ReplicaId, Score> _scores = [];
    private int _turn;

    public void Answered(ReplicaId peer, TimeSpan took)
    {
        var score = Of(peer);
        score.Silent = 0;
        score.Average = score.Average is { } average ? ((3 * average) + took) / 4 : took;
    }

    /// <summary>Records a timeout or missing data.</summary>
    public void Failed(ReplicaId peer, DateTimeOffset now)
    {
        var score = Of(peer);
        var avoided = SilentAvoided * (1 << Math.Min(score.Silent++, 16));
        Avoid(score, now + (avoided < LiarAvoided ? avoided : LiarAvoided));
    }

    public void Lied(ReplicaId peer, DateTimeOffset now) => Avoid(Of(peer), now + LiarAvoided);

    /// <summary>Orders peers by end of penalty, then speed, then outstanding requests. Ties rotate.</summary>
    public IReadOnlyList<ReplicaId> Rank(IReadOnlyList<ReplicaId> peers, Func<ReplicaId, int> load, DateTimeOffset now)
    {
        var first = peers.Count == 0 ? 0 : (int)((uint)_turn++ % (uint)peers.Count);
        var quickest = peers.Select(peer => Of(peer).Average ?? TimeSpan.MaxValue).DefaultIfEmpty().Min();
        return
        [
            .. peers.Skip(first).Concat(peers.Take(first))
                .OrderBy(peer => Of(peer).AvoidedUntil > now ? Of(peer).AvoidedUntil : now)
                .ThenBy(peer => IsSlow(Of(peer), quickest))
                .ThenBy(load),
        ];
    }

    /// <summary>Undoes the last rotation, to stay with a peer that answered well.</summary>
    public void StayOn() => _turn--;

    private static bool IsSlow(Score score, TimeSpan quickest) =>
        score.Average is { } average && average > (quickest * SlowFactor) + SlowMargin;

    private static void Avoid(Score score, DateTimeOffset until) =>
        score.AvoidedUntil = until > score.AvoidedUntil ? until : score.AvoidedUntil;

    private Score Of(ReplicaId peer)
    {
        if (!_scores.TryGetValue(peer, out var score))
            _scores.Add(peer, score = new Score());
        return score;
    }

    private sealed class Score
    {
        public TimeSpan? Average { get; set; }

        public int Silent { get; set; }

        public DateTimeOffset AvoidedUntil { get; set; } = DateTimeOffset.MinValue;
    }
}
