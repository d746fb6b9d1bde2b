namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Flow control for one connection: its reader waits while too much is in flight. Replies count until the client reads them. Each query
/// counts as <paramref name="maxQueryBytes"/>, except while it is among the <see cref="WaitingQueries"/>.
/// </summary>
internal sealed class ReadingCredit(
    Func<int> maxCommands, Func<int> maxQueryBytes, int maxBytes, Func<long> unreadBytes, SharedCredit shared, CallerAddress address)
{
    private readonly Lock _lock = new();
    private readonly Queue<Action<bool>> _woken = [];
    private long _commands;
    private long _queries;
    private long _bytes;
    private long _reported;
    private bool _isOver;
    private TaskCompletionSource? _waiter;

    /// <summary>Whether another frame of any size may be read, so the limits are exceeded by at most one frame.</summary>
    public bool MayRead
    {
        get
        {
            lock (_lock)
                return HasCapacity;
        }
    }

    public bool IsUsed
    {
        get
        {
            lock (_lock)
                return _commands + _queries > 0;
        }
    }

    private long HeldBytes => _bytes + (_queries * maxQueryBytes()) + unreadBytes();

    private bool HasCapacity =>
        HeldBytes is var held && (held == 0 || (_commands + _queries < maxCommands() && held < maxBytes && !shared.IsUsedUp(address)));

    public void Take(int commands, int bytes) => Count(commands, 0, bytes);

    public void Release(int commands, int bytes) => Count(-commands, 0, -bytes);

    public void TakeQuery() => Count(0, 1, 0);

    public void ReleaseQuery() => Count(0, -1, 0);

    /// <summary>
    /// Takes credit for a query that was read earlier, as soon as there is some. Then calls back with true, or with false if the connection
    /// has ended.
    /// </summary>
    public void TakeQueryLater(Action<bool> taken)
    {
        lock (_lock)
            _woken.Enqueue(taken);
        Update();
    }

    /// <summary>Returns all shared credit on disconnect, although some requests may still be answered.</summary>
    public void End()
    {
        lock (_lock)
            _isOver = true;
        Update();
    }

    /// <summary>
    /// Updates the shared credit, and wakes the reader if there is capacity. Call it after replies are queued or read, and periodically for
    /// freed shared credit.
    /// </summary>
    public void Update() => Count(0, 0, 0);

    public Task WaitAsync(HostRuntime runtime, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (HasCapacity)
                return Task.CompletedTask;
            _waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return runtime.Relay(_waiter.Task).WaitAsync(cancellation);
        }
    }

    private void Count(int commands, int queries, int bytes)
    {
        List<Action<bool>>? admitted;
        bool isOpen;
        lock (_lock)
        {
            _commands += commands;
            _queries += queries;
            _bytes += bytes;
            isOpen = !_isOver;
            admitted = AdmitWoken(isRelease: commands + queries < 0);
            Report();
            if (_waiter is not null && HasCapacity)
            {
                _waiter.TrySetResult();
                _waiter = null;
            }
        }

        admitted?.ForEach(taken => taken(isOpen));
    }

    /// <summary>
    /// Woken queries leave half of the credit to the reader. So that a busy reader cannot starve them, each release admits one more.
    /// </summary>
    private List<Action<bool>>? AdmitWoken(bool isRelease)
    {
        List<Action<bool>>? admitted = null;
        while (_woken.Count > 0 && (_isOver || (HasCapacity && (2 * HeldBytes < maxBytes || (isRelease && admitted is null)))))
        {
            _queries += _isOver ? 0 : 1;
            (admitted ??= []).Add(_woken.Dequeue());
        }

        return admitted;
    }

    private void Report()
    {
        var held = _isOver ? 0 : HeldBytes;
        if (held != _reported)
            shared.Count(address, held - _reported);
        _reported = held;
    }
}

/// <summary>
/// Limit on the unanswered requests and unread replies of all clients. Above it, an address that has used its equal share is restricted to
/// one frame at a time per connection. So heavy senders neither slow down other addresses nor lock out other clients at their own address.
/// Thread-safe.
/// </summary>
internal sealed class SharedCredit(long maxBytes)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<CallerAddress, long> _held = [];
    private long _total;

    public bool IsUsedUp(CallerAddress address)
    {
        if (Volatile.Read(ref _total) < maxBytes)
            return false;
        lock (_lock)
            return _held.TryGetValue(address, out var held) && held >= maxBytes / _held.Count;
    }

    /// <summary>Adds bytes; a negative value releases them.</summary>
    public void Count(CallerAddress address, long bytes)
    {
        lock (_lock)
        {
            Volatile.Write(ref _total, _total + bytes);
            var held = _held.GetValueOrDefault(address) + bytes;
            if (held == 0)
                _held.Remove(address);
            else
                _held[address] = held;
        }
    }
}
