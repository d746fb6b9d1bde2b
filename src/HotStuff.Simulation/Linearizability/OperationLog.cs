namespace HotStuff.Simulation;

/// <summary>One command as its client saw it.</summary>
/// <param name="Client">The sender.</param>
/// <param name="Invoked">Send time, on a shared clock.</param>
/// <param name="Returned">Response time. If null, the command may take effect at any time after sending.</param>
/// <param name="Command">The encoded command.</param>
/// <param name="Result">The response; empty if none arrived.</param>
internal sealed record LoggedOperation(
    ClientId Client, long Invoked, long? Returned, ReadOnlyMemory<byte> Command, ReadOnlyMemory<byte> Result)
{
    public override string ToString() =>
        $"{Client} [{Invoked}, {Returned?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "never"}] "
        + $"{Convert.ToHexStringLower(Command.Span)} -> {Convert.ToHexStringLower(Result.Span)}";
}

/// <summary>A thread-safe history of client invocations and responses.</summary>
internal sealed class OperationLog
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, LoggedOperation> _pending = [];
    private readonly List<LoggedOperation> _done = [];
    private long _next;

    /// <summary>All operations, unanswered ones last.</summary>
    public IReadOnlyList<LoggedOperation> Operations
    {
        get
        {
            lock (_lock)
                return [.. _done, .. _pending.Values];
        }
    }

    /// <summary>Records an invocation and returns its operation number.</summary>
    public long Invoke(ClientId client, long now, ReadOnlyMemory<byte> command)
    {
        lock (_lock)
        {
            _pending.Add(_next, new LoggedOperation(client, now, null, command, default));
            return _next++;
        }
    }

    /// <summary>Records a response. Commands with an unknown outcome must stay unanswered.</summary>
    public void Return(long operation, long now, ReadOnlyMemory<byte> result)
    {
        lock (_lock)
        {
            if (_pending.Remove(operation, out var pending))
                _done.Add(pending with { Returned = now, Result = result });
        }
    }
}
