using HotStuff.ClientProtocol;

namespace HotStuff.Cluster.Clients;

/// <summary>
/// Flow control for one connection: its reader waits while too much is in flight. Replies count until the client reads them. Each query
/// counts as <paramref name="maxQuestionBytes"/>.
/// </summary>
internal sealed class ReadingCredit(
    Func<int> maxCommands, Func<int> maxQuestionBytes, int maxBytes, Func<long> unreadBytes, SharedCredit shared)
{
    private readonly Lock _lock = new();
    private long _commands;
    private long _questions;
    private long _bytes;
    private bool _isOver;
    private TaskCompletionSource? _waiter;

    /// <summary>Whether another frame of any size may be read, so the limits are exceeded by at most one frame.</summary>
    public bool MayRead
    {
        get
        {
            lock (_lock)
                return HasRoom;
        }
    }

    public bool IsUsed
    {
        get
        {
            lock (_lock)
                return _commands + _questions > 0;
        }
    }

    private bool HasRoom
    {
        get
        {
            var questionBytes = maxQuestionBytes();
            var bytes = _bytes + (_questions * questionBytes) + unreadBytes();
            return bytes == 0 || (_commands + _questions < maxCommands() && bytes < maxBytes && !shared.IsUsedUp(questionBytes));
        }
    }

    public void Take(int commands, int bytes) => Count(commands, 0, bytes);

    public void Release(int commands, int bytes) => Count(-commands, 0, -bytes);

    public void TakeQuestion() => Count(0, 1, 0);

    public void ReleaseQuestion() => Count(0, -1, 0);

    /// <summary>Returns all shared credit on disconnect, although some requests may still be answered.</summary>
    public void End()
    {
        lock (_lock)
        {
            shared.Count(-_questions, -_bytes);
            _isOver = true;
        }
    }

    /// <summary>Wakes the reader if there is room. Call it after replies are read, and periodically for freed shared credit.</summary>
    public void WakeReader()
    {
        lock (_lock)
        {
            if (_waiter is null || !HasRoom)
                return;
            _waiter.TrySetResult();
            _waiter = null;
        }
    }

    public Task WaitAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (HasRoom)
                return Task.CompletedTask;
            _waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiter.Task.WaitAsync(cancellation);
        }
    }

    private void Count(int commands, int questions, int bytes)
    {
        lock (_lock)
        {
            _commands += commands;
            _questions += questions;
            _bytes += bytes;
            if (!_isOver)
                shared.Count(questions, bytes);
            WakeReader();
        }
    }
}

/// <summary>
/// Limit on the unanswered requests and unread replies of all clients. Above it, each connection still gets one frame at a time, so heavy
/// senders cannot lock others out. Thread-safe.
/// </summary>
internal sealed class SharedCredit(long maxBytes, Traffic traffic)
{
    private long _questions;
    private long _bytes;

    public bool IsUsedUp(int questionBytes) =>
        Interlocked.Read(ref _bytes) + (Interlocked.Read(ref _questions) * questionBytes) + traffic.Queued >= maxBytes;

    /// <summary>Adds queries and command bytes; negative values release them.</summary>
    public void Count(long questions, long bytes)
    {
        if (questions != 0)
            Interlocked.Add(ref _questions, questions);
        if (bytes != 0)
            Interlocked.Add(ref _bytes, bytes);
    }
}
