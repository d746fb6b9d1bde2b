using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Inspects a running replica. The executor copies one page per turn, and the caller's thread decodes it. Thread-safe.</summary>
internal sealed class InspectedReplica(IActorRef executor, Inspector inspector, IReplicaStore store, TimeProvider time)
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(10);

    /// <summary>Lists one page. Also returns the height of the state or block that it shows.</summary>
    /// <exception cref="InspectionException">The view cannot be shown.</exception>
    public async Task<(Height Height, Listing Page)> ListAsync(ViewRequest request, CancellationToken cancellation) => request.View switch
    {
        InspectedView.Block => (new Height(request.BlockHeight), request.List(inspector, store)),
        InspectedView.History => await ListHistoryAsync(request.Rows!, new Paging(request.Limit, request.Cursor), cancellation),
        _ => await ReadAsync(state => request.List(state, store), cancellation),
    };

    /// <summary>Runs a function between two blocks. Also returns the height of the state that it saw.</summary>
    public async Task<(Height Height, T Value)> ReadAsync<T>(Func<Inspector, T> view, CancellationToken cancellation)
    {
        using var bound = new Deadline(AnswerBound, time, cancellation);
        return await executor.Ask<(Height, T)>(new Inspect(state => (state.Height, view(state.Inspector))), bound.Token);
    }

    private async Task<(Height Height, Listing Page)> ListHistoryAsync(RowSelection rows, Paging paging, CancellationToken cancellation)
    {
        var page = new RowHistoryPage(paging);
        for (Height? first = null; ;)
        {
            var (height, slice) = await ReadAsync(state => state.History(rows, paging with { Cursor = page.Next }), cancellation);
            first ??= height;
            page.Add(slice);
            if (page.IsComplete)
                return (first.Value, page.Listing);
        }
    }
}

/// <summary>Asks the executor to run a view. The reply is the view's result, or a <see cref="Status.Failure"/>.</summary>
internal sealed record Inspect(Func<ReplicatedState, object> View)
{
    /// <summary>The reply of a replica that has no state.</summary>
    public static Status.Failure StateMissing =>
        new(new InspectionException("this replica is fetching its state from the others: try again later, or ask another replica"));

    /// <summary>Views change nothing, so an exception fails only the view.</summary>
    public object ReplyFrom(ReplicatedState state)
    {
        try
        {
            return View(state);
        }
        catch (Exception exception)
        {
            return new Status.Failure(exception);
        }
    }
}
