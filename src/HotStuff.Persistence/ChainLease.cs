using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;

namespace HotStuff.Persistence;

/// <summary>A lease that needs no synchronized clocks.</summary>
/// <remarks>
/// The holder counts the timeout, less one heartbeat interval, from before it sent a renewal. A contender counts the holder's whole timeout
/// from after it saw that renewal, and the replicas give it the lease only if no renewal has followed.
/// </remarks>
internal sealed class ChainLease : Lease
{
    private readonly Lock _lock = new();
    private readonly StoreClient _store;
    private readonly TimeProvider _clock;
    private readonly ILoggingAdapter _log;
    private readonly ITimer _expiry;
    private readonly string _prefix = $"{Guid.NewGuid():N}-";
    private Task _lastCall = Task.CompletedTask;
    private (LeaseState State, long Since) _seen = (new LeaseState(0, "", 0), 0);

    // The first Acquire after a Release picks a new name, so that a delayed copy of the release cannot free the lease again.
    private string _holder;
    private long _holders;
    private bool _isReleased;
    private long? _renewedAt;
    private Action<Exception>? _onLost;

    public ChainLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        StoreClient.Checked(settings.LeaseName, "the name of the lease");
        if (settings.LeaseName == ImportMark.Name)
            throw new ArgumentException($"the lease name {ImportMark.Name} is reserved for imports; choose another", nameof(settings));
        StoreClient.RequireAtMost(
            EventLimits.LeaseTicks / TimeSpan.TicksPerSecond, (long)Times.HeartbeatTimeout.TotalSeconds, "heartbeat-timeout", "seconds");
        (_store, _log) = (StoreClient.Of(system, settings.LeaseConfig), Logging.GetLogger(system, typeof(ChainLease)));
        _clock = _store.Clock;
        _holder = NewHolder();
        _expiry = _clock.CreateTimer(_ => ReportIfLost(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _store.Stopped.Register(_expiry.Dispose);
        _ = HeartbeatAsync();
    }

    private TimeoutSettings Times => Settings.TimeoutSettings;

    private TimeSpan Remaining => _renewedAt is { } sent && _seen.State.Holder == _holder
        ? Times.HeartbeatTimeout - Times.HeartbeatInterval - _clock.GetElapsedTime(sent)
        : TimeSpan.Zero;

    public override bool CheckLease()
    {
        lock (_lock)
            return Remaining > TimeSpan.Zero;
    }

    public override Task<bool> Acquire() => Acquire(null);

    public override async Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        await CallerContext.LeaveAsync();
        var (sent, call) = (_clock.GetTimestamp(), new TaskCompletionSource());
        string holder;
        Task previous;
        lock (_lock)
        {
            holder = _holder = _isReleased ? NewHolder() : _holder;
            (_isReleased, previous, _lastCall) = (false, _lastCall, call.Task);
        }

        var state = await SubmitAfterAsync(previous, call, () => AcquireCommand(holder));
        lock (_lock)
        {
            if (state.Holder != holder || holder != _holder || _isReleased)
                return false;
            _renewedAt = Math.Max(sent, _renewedAt ?? sent);
            _onLost = CheckLease() ? leaseLostCallback ?? _onLost : null;
        }

        ReportIfLost();
        return CheckLease();
    }

    public override async Task<bool> Release()
    {
        await CallerContext.LeaveAsync();
        var call = new TaskCompletionSource();
        string holder;
        Task previous;
        lock (_lock)
        {
            (_isReleased, _renewedAt, _onLost) = (true, null, null);
            (holder, previous, _lastCall) = (_holder, _lastCall, call.Task);
        }

        await SubmitAfterAsync(previous, call, () => Request(EventOperation.Release).Text(holder));
        return true;
    }

    private string NewHolder() => FormattableString.Invariant($"{_prefix}{++_holders}");

    private WireWriter Request(EventOperation operation) => StoreClient.Request(operation, Settings.LeaseName);

    private bool WasReleased(string holder)
    {
        lock (_lock)
            return holder.StartsWith(_prefix, StringComparison.Ordinal) && (_isReleased || holder != _holder);
    }

    private WireWriter AcquireCommand(string holder)
    {
        lock (_lock)
        {
            var (state, since) = _seen;
            var isVacant = _clock.GetElapsedTime(since).Ticks >= state.TimeoutTicks || WasReleased(state.Holder);
            return Request(EventOperation.Acquire).Text(holder).Number(Times.HeartbeatTimeout.Ticks).Number(isVacant ? state.Version : 0);
        }
    }

    /// <summary>Concurrent commands execute in any order, so each call waits for the previous one, whose timeout ends first.</summary>
    private async Task<LeaseState> SubmitAfterAsync(Task previous, TaskCompletionSource call, Func<WireWriter> command)
    {
        try
        {
            return await AskAsync(async timeout =>
            {
                await previous;
                return await _store.SubmitAsync(command(), timeout);
            });
        }
        finally
        {
            call.SetResult();
        }
    }

    // A lease that is not held is watched. The split brain resolver tries only once, and must know by then that a holder is dead.
    private async Task HeartbeatAsync()
    {
        await CallerContext.LeaveAsync();
        using var interval = new PeriodicTimer(Times.HeartbeatInterval, _clock);
        do
        {
            try
            {
                await (CheckLease() ? RenewAsync() : WatchAsync());
            }
            catch (LeaseException failure)
            {
                // The split brain resolver would otherwise learn of invalid settings only during a split.
                if (failure.InnerException is ConfigurationException)
                    _log.Error("{0}", failure.Message);
                else if (CheckLease())
                    _log.Warning("{0}", failure.Message);
            }
        }
        while (await interval.WaitForNextTickAsync(_store.Stopped));
    }

    private async Task WatchAsync()
    {
        var state = await AskAsync(timeout => _store.QueryAsync(Request(EventOperation.Lease), atLeast: null, timeout));
        // A Release has failed, or an Acquire that timed out has run after it.
        if (WasReleased(state.Holder))
            await AskAsync(timeout => _store.SubmitAsync(Request(EventOperation.Release).Text(state.Holder), timeout));
    }

    private async Task RenewAsync()
    {
        var (holder, sent) = (Volatile.Read(ref _holder), _clock.GetTimestamp());
        var state = await AskAsync(timeout => _store.SubmitAsync(Request(EventOperation.Renew).Text(holder), timeout));
        lock (_lock)
        {
            if (state.Holder == holder && holder == _holder && CheckLease())
                _renewedAt = Math.Max(sent, _renewedAt ?? sent);
        }
    }

    /// <summary>Reports a loss once, or else sets the timer that reports it even while a renewal hangs.</summary>
    private void ReportIfLost()
    {
        Action<Exception>? onLost = null;
        lock (_lock)
        {
            if (Remaining is { Ticks: > 0 } remaining)
                _expiry.Change(TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            else
                (onLost, _onLost, _renewedAt) = (_onLost, null, null);
        }

        try
        {
            onLost?.Invoke(new LeaseException($"the lease {Settings.LeaseName} was not renewed in time, or has another holder"));
        }
        catch (Exception failure)
        {
            // On a timer's thread, the exception would end the process.
            _log.Error(failure, "the callback for the lost lease {0} failed", Settings.LeaseName);
        }
    }

    private async Task<LeaseState> AskAsync(Func<CancellationToken, Task<WireReader>> ask)
    {
        using var timeout = new CancellationTokenSource(Times.OperationTimeout, _clock);
        try
        {
            var before = _clock.GetTimestamp();
            var state = LeaseState.Read(await ask(timeout.Token));
            lock (_lock)
            {
                // Of concurrent requests, the higher version counts. Otherwise a lower one does too, as after a restore of the chain.
                if (state.Version > _seen.State.Version || (state != _seen.State && before > _seen.Since))
                    _seen = (state, _clock.GetTimestamp());
            }

            ReportIfLost();
            return state;
        }
        catch (Exception failure)
        {
            throw timeout.IsCancellationRequested
                ? new LeaseTimeoutException($"the request for the lease {Settings.LeaseName} exceeded lease-operation-timeout", failure)
                : new LeaseException($"the request for the lease {Settings.LeaseName} failed: {failure.Message}", failure);
        }
    }
}
