using System.Runtime.InteropServices;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <content>Epoch changes.</content>
internal sealed partial class CommandSession
{
    // Replies from a later epoch are buffered. They could be requested again, but replicas soon forget long results. Each replica may use
    // 1/(f+1) of this limit, since f+1 replicas decide a result. A faulty replica cannot fill another's share.
    private const int MaxEarlyBytes = 8 * 1024 * 1024;

    private List<(ReplicaLink Link, Replies Replies)> _early = [];
    private readonly Dictionary<ReplicaLink, int> _earlyBytes = [];

    /// <summary>
    /// Enters a later epoch and resends commands in flight, since votes from different epochs cannot be combined. Replicas deduplicate.
    /// </summary>
    public void Enter(EpochLinks next)
    {
        List<(ReplicaLink Link, Replies Replies)> early;
        var deliveries = new Deliveries();
        lock (_lock)
        {
            if (next.Epoch <= _links.Current.Epoch)
                return;
            _links.Enter(next);
            _window.Enter(next.Committee.OneHonest);
            _window.MaxSpan = next.Configuration.Limits.ClientWindow;
            _window.Replicas = next.Committee.Size;
            _window.RollBackTo(next.Start);
            _heights.Enter(next.Committee, next.Start);
            _segments.ClearRejections();
            TakeLimits();
            AbandonOversized(deliveries);
            foreach (var link in next.All)
            {
                TakeHeight(link);
                _segments.ResendTo(link);
            }

            early = _early;
            _early = [];
            _earlyBytes.Clear();
        }

        deliveries.Flush(_delivering);
        foreach (var (link, replies) in early)
            CountReplies(link, replies, deliveries);
    }

    /// <summary>Resends to a replica that entered the epoch after the client: its answers now count.</summary>
    public void Entered(ReplicaLink link)
    {
        lock (_lock)
        {
            if (link.ClaimedEpoch == _links.Current.Epoch && _links.Current.PositionOf(link) >= 0)
                _segments.ResendTo(link);
        }
    }

    /// <summary>Fails unsent commands above the epoch's limit. Once sent, they would end the session with unknown outcomes.</summary>
    private void AbandonOversized(Deliveries deliveries)
    {
        foreach (var submission in _waiting)
        {
            if (MemoryMarshal.ToEnumerable(submission.Commands[submission.Admitted..]).Any(command => command.Length > _maxCommandBytes))
                Abandon(submission, ClientFailure.CommandTooLarge, deliveries);
        }
    }

    /// <summary>Returns whether the replies are from a later epoch, and buffers those if they fit.</summary>
    private bool BufferIfEarly(ReplicaLink link, Replies replies)
    {
        var epoch = WireValues.Epoch(replies.Epoch);
        if (epoch <= _links.Current.Epoch)
            return false;
        lock (_lock)
        {
            if (epoch <= _links.Current.Epoch)
                return false;
            var bytes = _earlyBytes.GetValueOrDefault(link) + replies.CalculateSize();
            if (bytes > MaxEarlyBytes / Committee.OneHonest)
                return true;
            _early.Add((link, replies));
            _earlyBytes[link] = bytes;
            return true;
        }
    }
}
