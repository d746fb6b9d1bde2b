using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Sends an unanswered batch to one replica, then to twice as many each time, with backoff. Not thread-safe.</summary>
internal sealed class SegmentSender(ClientOptions options, Links links)
{
    // A replica's retry hint is clamped between this and ResendAfter.
    private static readonly TimeSpan ShortestRetry = TimeSpan.FromMilliseconds(10);

    // A copy for a slow chain would only fill its links. So a batch waits three times as long as the quickest of the last answers took.
    // A faulty gateway does not raise that, since the next batches go elsewhere.
    private const int AnswersInWait = 3;
    private const int KeptAnswers = 8;
    private const int LongestWait = 8;

    private const int LeastResentBytes = 512 * 1024;
    private const int PartsOfWindow = 32;

    // Smaller batches go to all at an epoch change. That costs little, and helps if their gateway hangs.
    private const int LeastCarriedBytes = 4 * 1024;

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly TimeSpan _resendAfter = ClientOptions.ForTimer(options.ResendAfter);
    private readonly List<PendingSegment> _pending = [];
    private readonly List<PendingSegment> _new = [];
    private readonly Queue<TimeSpan> _answers = new();

    // When the newest answered batch was created.
    private long _newestAnswered;

    public long Sent { get; private set; }

    public long Resends { get; private set; }

    public ClientIdentity? Identity { get; set; }

    private Committee Committee => links.Present.Committee;

    public void Add(PendingSegment segment)
    {
        _pending.Add(segment);
        _new.Add(segment);
    }

    public void SendNew()
    {
        if (_new.Count == 0)
            return;

        var now = _time.GetTimestamp();
        foreach (var segment in _new)
            Send(segment, now);
        _new.Clear();
    }

    /// <summary>Sends due batches, oldest first.</summary>
    /// <remarks>
    /// Each recipient of a copy may send it to all replicas, which swamps a slow chain. So only a part of a large window is copied, and the
    /// next part waits for its answers. The batches of a lost or hung gateway all go at once.
    /// </remarks>
    public void SendDue()
    {
        var (now, room) = (_time.GetTimestamp(), default(long?));
        foreach (var segment in _pending.Where(segment => segment.Undecided > 0))
        {
            var isDue = segment.DueAt <= now;
            if (segment is { IsPostponed: false, IsCutOff: false } && segment.Attempts > (isDue ? 0 : 1) && !HasHungGateway(segment))
            {
                room ??= Math.Max(LeastResentBytes, _pending.Sum(one => (long)one.Message.CalculateSize()) / PartsOfWindow);
                if (room <= 0)
                    continue;
                room -= segment.Message.CalculateSize();
            }

            if (isDue)
                Send(segment, now);
        }
    }

    /// <summary>Reroutes batches sent only to this replica.</summary>
    public void Reroute(ReplicaId replica)
    {
        var now = _time.GetTimestamp();
        foreach (var segment in _pending)
        {
            if (segment.Gateway == replica)
                (segment.DueAt, segment.IsCutOff) = (now, true);
        }

        SendDue();
    }

    /// <summary>Clears rejections on an epoch change, and notes the batches that validators take into the new epoch.</summary>
    public void Enter(EpochLinks before)
    {
        // Answers can be missed on new links.
        var kept = before.All.Intersect(links.Present.All).Select(link => link.Replica).ToList();
        foreach (var segment in _pending)
        {
            segment.RefusedBy = default;
            segment.IsCarriedOver = !segment.WasAnswered && segment.Message.CalculateSize() >= LeastCarriedBytes
                && kept.Count >= Committee.OneHonest
                && (kept.Count == before.All.Length || (segment.Gateway is { } gateway && kept.Contains(gateway)));
        }
    }

    /// <summary>
    /// Resends batches of earlier epochs to a replica that entered the client's epoch: its earlier answers no longer count.
    /// </summary>
    /// <remarks>A batch that still waits at a validator stays unsent, since each new validator would send it to all.</remarks>
    public void ResendTo(ReplicaLink link)
    {
        foreach (var segment in _pending.Where(segment => !segment.IsCarriedOver))
            Resend(segment, link);
    }

    /// <summary>Resends a batch to all once, if an answer of an earlier epoch shows that it was not carried over.</summary>
    public void ResendLate(PendingSegment segment)
    {
        if (!segment.IsCarriedOver)
            return;
        (segment.WasAnswered, segment.IsCarriedOver) = (true, false);
        foreach (var link in links.Present.All)
            Resend(segment, link);
    }

    public void Postpone(PendingSegment segment, ReplicaId replica, TimeSpan retryAfter)
    {
        // One overloaded replica says nothing about other recipients.
        if (segment.Gateway != replica)
            return;

        segment.WasOverloaded = true;
        segment.IsPostponed = true;
        var longest = _resendAfter > ShortestRetry ? _resendAfter : ShortestRetry;
        segment.DueAt = _time.GetTimestamp()
            + Timestamps(TimeSpan.FromTicks(Math.Clamp(retryAfter.Ticks, ShortestRetry.Ticks, longest.Ticks)));
    }

    /// <summary>Schedules a re-signed batch for another replica, with a delay after three attempts.</summary>
    public void Retry(PendingSegment segment, ReplicaId replica)
    {
        if (segment.Gateway != replica)
            return;
        segment.IsPostponed = true;
        segment.DueAt = _time.GetTimestamp() + (segment.Attempts < 3 ? 0 : Timestamps(ShortestRetry));
    }

    /// <summary>Returns batches that newly timed out. Resending continues, to avoid a sequence gap.</summary>
    public IReadOnlyList<PendingSegment> TakeTimedOut()
    {
        foreach (var answered in _pending.Where(segment => segment.Undecided == 0).TakeLast(KeptAnswers))
        {
            _answers.Enqueue(_time.GetElapsedTime(answered.CreatedAt));
            _newestAnswered = Math.Max(_newestAnswered, answered.CreatedAt);
        }

        while (_answers.Count > KeptAnswers)
            _answers.Dequeue();
        _pending.RemoveAll(segment => segment.Undecided == 0);
        var old = _pending.FindAll(segment => !segment.HasTimedOut && _time.GetElapsedTime(segment.CreatedAt) >= options.OverallTimeout);
        foreach (var segment in old)
            segment.HasTimedOut = true;
        return old;
    }

    public IReadOnlyList<PendingSegment> TakeAll()
    {
        PendingSegment[] all = [.. _pending];
        _pending.Clear();
        _new.Clear();
        return all;
    }

    private void Resend(PendingSegment segment, ReplicaLink link)
    {
        if (segment is not { Undecided: > 0, Attempts: > 0 } || segment.SentIn >= links.Present.Epoch || !link.TrySubmit(segment.Message))
            return;
        Resends++;
        segment.Gateway = null;
    }

    private void Send(PendingSegment segment, long now)
    {
        // Each recipient may send it to all. With f+1 at once, the copies of a large committee would keep a slow chain slow.
        var copies = segment.IsPostponed ? 1 : (int)Math.Min(Math.Pow(2, segment.Attempts), Committee.Size);
        if (segment.Attempts > 0)
            Identity?.Refresh(segment);
        // Where gateways take turns, one that is only slow must stay in use. The others would get its share, and become slow too.
        var shunned = options.Gateways == GatewayChoice.Sticky ? _resendAfter * LongestWait : TimeSpan.Zero;
        if (!segment.IsPostponed)
            GatewayOf(segment)?.ShunnedUntil = now + Timestamps(shunned);
        var (sent, last) = links.Send(segment.Message, copies, segment.Gateway, toProposer: segment.Attempts == 0 && IsAlone(segment));
        if (sent == 0)
        {
            segment.DueAt = now + Timestamps(_resendAfter / 4);
            return;
        }

        if (segment.Attempts == 0)
        {
            segment.SentIn = links.Present.Epoch;
            Sent++;
        }
        else
        {
            Resends++;
        }

        var usual = _answers.Count == 0 ? 0 : AnswersInWait * _answers.Min() / _resendAfter;
        segment.DueAt = now + Timestamps(_resendAfter * Math.Min(Math.Max(1, usual) * Math.Pow(2, segment.Attempts), LongestWait));
        segment.Attempts++;
        segment.Gateway = sent == 1 ? last : null;
        (segment.IsPostponed, segment.IsCutOff) = (false, false);
    }

    /// <summary>
    /// Whether no other batch is in flight. The next proposer is then idle, and sending to it saves a message. Under load the proposer
    /// changes before a batch arrives, so the replicas share the work.
    /// </summary>
    private bool IsAlone(PendingSegment segment) => _pending.TrueForAll(other => other == segment || other.Undecided == 0);

    private ReplicaLink? GatewayOf(PendingSegment segment) =>
        segment.Gateway is { } gateway && Committee.PositionOf(gateway) is >= 0 and var position ? links.Present.All[position] : null;

    /// <summary>Whether its gateway has replied before, but not in all the time that another batch took.</summary>
    private bool HasHungGateway(PendingSegment segment) => GatewayOf(segment)?.RepliedAt is > 0 and var at && at < _newestAnswered;

    private long Timestamps(TimeSpan duration) => (long)(duration.TotalSeconds * _time.TimestampFrequency);
}

/// <summary>A batch with undecided commands. Times are TimeProvider timestamps.</summary>
internal sealed class PendingSegment(long firstSequence, int count, Submit message, long createdAt)
{
    public long FirstSequence { get; } = firstSequence;

    public int Count { get; } = count;

    public int Undecided { get; set; } = count;

    /// <summary>Always the same commands, signed again before they expire.</summary>
    public Submit Message { get; set; } = message;

    /// <summary>The commands' digest; zero if they are unsigned.</summary>
    public Digest Commands { get; init; }

    /// <summary>Set if the batch's only command needs a receipt.</summary>
    public ReceiptRequest? Receipt { get; set; }

    /// <summary>The last height at which a block may order the commands.</summary>
    public Height ValidUntil { get; set; } = new(long.MaxValue);

    public long CreatedAt { get; } = createdAt;

    /// <summary>Time of the next send.</summary>
    public long DueAt { get; set; } = createdAt;

    public int Attempts { get; set; }

    /// <summary>Sole recipient of the last send; null if none or several.</summary>
    public ReplicaId? Gateway { get; set; }

    public bool WasOverloaded { get; set; }

    /// <summary>Whether a replica has said that it was executed.</summary>
    public bool WasAnswered { get; set; }

    /// <summary>Whether it is large, had no answer at the last epoch change, and its recipients stayed validators.</summary>
    public bool IsCarriedOver { get; set; }

    /// <summary>Whether a replica deferred the batch. It then goes to only one other replica.</summary>
    public bool IsPostponed { get; set; }

    /// <summary>Whether the connection to its only recipient has ended.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>Whether it timed out. Resending continues, to avoid a sequence gap.</summary>
    public bool HasTimedOut { get; set; }

    /// <summary>The client's epoch at the first send.</summary>
    public Epoch SentIn { get; set; }

    /// <summary>Committee positions that rejected it permanently.</summary>
    public ReplicaSet RefusedBy;
}
