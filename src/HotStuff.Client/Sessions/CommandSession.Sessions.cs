using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <content>Opening and renewing sessions.</content>
internal sealed partial class CommandSession
{
    // By default replicas keep the 10,000 most recent sessions, so 10 s is safe at 1,000 new sessions per second.
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(10);

    private long _usedAt;
    private bool _isOpen;
    private bool _isBeginning;

    /// <summary>Completes when the session may submit commands, or fails with the replicas' reason.</summary>
    public Task Begun { get; private set; } = Task.CompletedTask;

    /// <summary>Allows submissions. The first one opens the session if necessary.</summary>
    public void Begin(ClientIdentity identity)
    {
        lock (_lock)
        {
            _identity = identity;
            _builder = new SegmentBuilder(identity);
            _segments.Identity = identity;
            _usedAt = _time.GetTimestamp();
            (_isOpen, _isBeginning, Begun) = (false, false, Task.CompletedTask);
            UseGrant(identity);
        }
    }

    public void Open()
    {
        lock (_lock)
        {
            _isOpen = true;
            foreach (var link in _links.Kept)
                link.Open(_identity!);
        }
    }

    /// <summary>
    /// Opens the session on a new connection and updates the batch limits. They are capped by the options and, if possible, lie within the
    /// range of the values that honest replicas report.
    /// </summary>
    public void LinkUp(ReplicaLink up)
    {
        lock (_lock)
        {
            if (_identity is { } identity)
                up.Open(identity);
            if (_links.Current.PositionOf(up) < 0)
                return;
            TakeHeight(up);
            TakeLimits();
            _segments.SendDue();
            _segments.ResendTo(up);
        }
    }

    private void TakeHeight(ReplicaLink link)
    {
        // A salvage may have rolled the chain back below an earlier epoch's height.
        if (Format.ExpiresSessions && link.Welcome is { } welcome && WireValues.Epoch(welcome.Epoch) >= _links.Current.Epoch)
            _heights.Report(_links.Current.PositionOf(link), WireValues.Height(welcome.Height));
    }

    private void TakeLimits()
    {
        var welcomes = _links.Current.All.Select(link => link.Welcome).OfType<Welcome>().ToArray();
        var limits = _links.Current.Configuration.Limits;
        _maxCommandBytes = limits.MaxCommandBytes;
        var maxCommands = Math.Min(_options.MaxBatchCommands, limits.MaxBlockCommands);
        var maxBytes = Math.Min(_options.MaxBatchBytes, limits.MaxBlockBytes);
        _maxBatchCommands = Agreed(welcomes.Select(stated => stated.MaxSegmentCommands), maxCommands);
        _maxBatchBytes = Agreed(welcomes.Select(stated => stated.MaxSegmentBytes), maxBytes);
    }

    private int Agreed(IEnumerable<uint> stated, int wanted)
    {
        var ascending = stated.Order().ToArray();
        if (ascending.Length == 0)
            return wanted;
        var middle = ascending[Math.Min(Committee.MaxFaulty, Math.Max(0, ascending.Length - 1 - Committee.MaxFaulty))];
        return (int)Math.Clamp(middle, 1, (uint)wanted);
    }

    /// <summary>
    /// Renews an idle session that replicas may have evicted. New commands wait. None is in flight, so none executes twice. Requires the
    /// lock.
    /// </summary>
    private void RenewAfterIdle()
    {
        if (!Format.ExpiresSessions || _isBeginning || !_window.IsEmpty || _time.GetElapsedTime(_usedAt) < MaxIdle)
            return;
        _isBeginning = true;
        Begun = RenewAfterIdleAsync();
        Observe(Begun);
    }

    private async Task RenewAfterIdleAsync()
    {
        try
        {
            await _queries.AskHeightsAsync(TakeHeights);
        }
        catch (HotStuffClientException)
        {
            // Too few replicas are reachable. Waiting commands are sent later, or time out.
        }

        var begun = Task.CompletedTask;
        lock (_lock)
        {
            if (_ended is not null)
                return;
            (_isBeginning, _usedAt) = (false, _time.GetTimestamp());
            // If the chain has not advanced, the session cannot have been evicted.
            if (_heights.Known != _window.Executed)
            {
                BeginNextSession();
                begun = Begun;
            }

            Admit();
            Flush();
        }

        await begun;
    }

    /// <summary>Records reported heights; true if they suffice.</summary>
    private bool TakeHeights(EpochLinks replicas, IReadOnlyList<NodeStatus?> statuses)
    {
        lock (_lock)
        {
            if (_ended is not null)
                return true;
            if (replicas != _links.Current)
                return false;
            var stated = 0;
            for (var position = 0; position < statuses.Count; position++)
            {
                if (statuses[position] is not { } status || status.Epoch < replicas.Epoch)
                    continue;
                _heights.Report(position, status.Committed);
                stated++;
            }

            return stated >= Committee.OneHonest;
        }
    }

    /// <summary>
    /// Replaces a session that replicas no longer serve. Commands in flight fail: they may have executed, so resending is unsafe. Requires
    /// the lock.
    /// </summary>
    private void Renew(Deliveries deliveries)
    {
        if (_builder is { Count: > 0 })
            SealBatch();
        foreach (var segment in _segments.TakeAll())
            _window.Fail(segment, ClientFailure.SessionExpired, isFinal: true, deliveries);
        BeginNextSession();
    }

    /// <summary>Requires the lock, and that all commands are decided.</summary>
    private void BeginNextSession()
    {
        _window.Restart();
        var old = _identity;
        Begin(ClientIdentity.Signed(Committee.Chain, _heights));
        old?.Dispose();
    }
}
