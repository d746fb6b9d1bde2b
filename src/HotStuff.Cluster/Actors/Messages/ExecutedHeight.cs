using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The height of the last executed block. The executor writes it; any thread may read it.</summary>
internal sealed class ExecutedHeight
{
    private long _number;
    private volatile bool _isStateMissing;
    private TaskCompletionSource? _written;

    public Height Value
    {
        get => new(Volatile.Read(ref _number));
        set
        {
            Volatile.Write(ref _number, value.Number);
            Interlocked.Exchange(ref _written, null)?.SetResult();
        }
    }

    /// <summary>Whether the replica has lost or discarded the state of that height.</summary>
    public bool IsStateMissing { get => _isStateMissing; set => _isStateMissing = value; }

    /// <summary>Completes at the next write. Take it before reading the <see cref="Value"/>, or that write may be missed.</summary>
    public Task NextWrite()
    {
        if (Volatile.Read(ref _written) is { } awaited)
            return awaited.Task;
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _written, created, null) ?? created).Task;
    }
}
