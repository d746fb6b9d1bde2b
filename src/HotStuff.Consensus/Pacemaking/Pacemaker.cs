namespace HotStuff.Consensus;

/// <summary>Tracks the current view, its timeout and the recipients of complaints.</summary>
internal sealed class Pacemaker(Committee committee, ILeaderElection leaders, PacemakerSettings settings)
{
    /// <summary>The number of blocks after a start for which the longer start timeout applies, while the JIT compiler warms up.</summary>
    public const int BlocksOfStart = 100;

    // A disconnected leader gets the view timeout divided by this number. That is still enough if it has reconnected or is partly
    // reachable.
    private const int LostInTimeout = 8;

    // The certificate timer lasts the view timeout divided by this number, which is still longer than a healthy view.
    private const int CertificatesInTimeout = 10;

    // The number of leaders that get a view's first complaint. It is two if a deputy can take over, because a single Byzantine collector
    // could withhold the timeout certificate from the deputy.
    private readonly int _firstCollectors = leaders.AllowsTakeover ? 2 : 1;

    // Settings may raise the base timeout without the cap; the cap is then raised to match.
    private ViewTimeout _timeout =
        new(settings.BaseTimeout, settings.MaxTimeout > settings.BaseTimeout ? settings.MaxTimeout : settings.BaseTimeout)
        {
            Tolerated = ToleratedWith(0, committee),
        };

    private int _blocksUntilStarted = BlocksOfStart;
    private View _afterTimeout = View.Genesis;
    private int _collectors;

    /// <summary>The current view; <see cref="View.Genesis"/> before the start.</summary>
    public View View { get; private set; } = View.Genesis;

    /// <summary>Current view timeout.</summary>
    public TimeSpan Timeout => _blocksUntilStarted > 0 && settings.StartTimeout > _timeout.Base
        ? (_timeout with { Base = settings.StartTimeout }).Duration
        : _timeout.Duration;

    /// <summary>Timeout for a disconnected leader. Not extended during warm-up.</summary>
    public TimeSpan TimeoutOfLost => _timeout.Duration / LostInTimeout;

    /// <summary>How long a QC may take to reach the replicas before it is sought or sent another way.</summary>
    internal TimeSpan CertificateTimeout => Timeout / CertificatesInTimeout;

    /// <summary>Whether this replica has complained about the current view.</summary>
    public bool Complaining => _collectors > 0;

    /// <summary>Times the copies of the complaint about the current view.</summary>
    public Retries Complaints { get; } = new(settings);

    /// <summary>Views ended by TC since the start.</summary>
    public long Timeouts { get; private set; }

    /// <summary>Sets the number of disconnected replicas. Their timeouts are no sign of a slow network.</summary>
    public void TolerateLost(int replicas) => _timeout = _timeout with { Tolerated = ToleratedWith(replicas, committee) };

    /// <summary>Enters a later view; false for any other.</summary>
    public bool Enter(View view, EntryReason reason)
    {
        // If a deputy can take over, a TC counts even if the votes in the complaints have already formed a QC and opened the view.
        var isNews = view > View || (view == View && leaders.AllowsTakeover);
        if (reason == EntryReason.TimeoutCertificate && isNews && view > _afterTimeout)
        {
            _afterTimeout = view;
            _timeout = _timeout.AfterTimeout();
            Timeouts++;
        }

        if (view <= View)
            return false;
        View = view;
        _collectors = 0;
        Complaints.Restart();
        return true;
    }

    /// <summary>Reduces the back-off after a commit.</summary>
    public void Committed(int blocks)
    {
        _timeout = _timeout.AfterCommit(blocks);
        _blocksUntilStarted = Math.Max(0, _blocksUntilStarted - blocks);
    }

    /// <summary>
    /// The recipients of the next complaint: the next leader (the next two if a deputy can take over), and one more leader with each retry.
    /// As in the Cogsworth protocol, these leaders act as relays: the expected number of messages is linear, and an honest relay is reached
    /// even in the worst case.
    /// </summary>
    /// <remarks>
    /// Within one view f+1 relays suffice, since one is honest. Replicas in different views use different relays, so retries eventually
    /// reach all peers.
    /// </remarks>
    public IReadOnlyList<ReplicaId> NextCollectors(ReplicaId self)
    {
        _collectors = Math.Min(Math.Max(_collectors + 1, _firstCollectors), committee.Size);
        // The leaders of 2n consecutive views include a full rotation, and so every replica.
        return
        [
            .. Enumerable.Range(1, 2 * committee.Size).Select(offset => leaders.LeaderAfterTimeout(View.Plus(offset)))
                .Where(leader => leader != self).Distinct().Take(_collectors),
        ];
    }

    // More than three undetected crashed leaders in a row are rare. Further timeouts suggest that views are too short, and waiting for f+1
    // timeouts before backing off would cost seconds each time on slow machines.
    private static int ToleratedWith(int dead, Committee committee) => Math.Min(committee.OneHonest, 3 + dead);
}
