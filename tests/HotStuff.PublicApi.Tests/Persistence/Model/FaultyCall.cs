namespace HotStuff.Persistence.Tests;

internal enum LinkFault
{
    None,

    /// <summary>The other node makes calls before the request arrives.</summary>
    SlowRequest,

    /// <summary>The other node makes calls before the response arrives.</summary>
    SlowResponse,

    /// <summary>The response is lost, and the other node makes calls before the retry.</summary>
    Retry,

    /// <summary>The call fails before the request has executed, which it may still do.</summary>
    CutRequest,

    /// <summary>The call fails after the request has executed.</summary>
    CutResponse,

    /// <summary>The actor stops while the request is in flight, and its successor starts.</summary>
    Restart,
}

/// <summary>The link during one call. It delivers the requests in order, and applies a fault to the one with the given index.</summary>
/// <param name="fault">What goes wrong.</param>
/// <param name="index">How many requests pass before that.</param>
/// <param name="meanwhile">Runs while the request is held up.</param>
/// <param name="delayed">Receives a copy of each command, which the script may deliver at any later time.</param>
internal sealed class FaultyCall(LinkFault fault, int index, Func<Task> meanwhile, List<Func<Task>> delayed)
{
    private readonly RequestOrder _order = new();
    private int _requests;

    /// <summary>Updates the model when the call's deciding command executes for the first time.</summary>
    public Action<EventStatus>? Effect { get; set; }

    public bool IsCut { get; private set; }

    public async Task RouteAsync(EventOperation operation, Func<Task<EventStatus>> execute)
    {
        // No call waits for its cleanup, so that must not shift the faults.
        if (operation == EventOperation.Discard)
        {
            await execute();
            return;
        }

        using var entered = await _order.EnterAsync("");
        FailIf(IsCut);
        var now = _requests++ == index ? fault : LinkFault.None;
        if (now is LinkFault.SlowRequest or LinkFault.Restart)
            await meanwhile();
        if (operation >= EventOperation.Append)
            delayed.Add(DeliverAsync);
        FailIf(now == LinkFault.CutRequest);
        await DeliverAsync();
        FailIf(now == LinkFault.CutResponse);
        if (now is LinkFault.SlowResponse or LinkFault.Retry)
            await meanwhile();
        if (now == LinkFault.Retry)
            await DeliverAsync();

        async Task DeliverAsync()
        {
            var status = await execute();
            if (operation is < EventOperation.Append or EventOperation.Upload)
                return;
            Effect?.Invoke(status);
            Effect = null;
        }
    }

    private void FailIf(bool isCut)
    {
        IsCut = isCut;
        if (isCut)
            throw new IOException("the link is cut");
    }
}
