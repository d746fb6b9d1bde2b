using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>A state with its blocks, which an operator inspects: that of a running replica, or of a backup.</summary>
internal interface IInspectedChain
{
    /// <summary>The <see cref="Paging.MaxItemBytes"/>.</summary>
    int MaxItemBytes { get; }

    /// <summary>Runs a view between two blocks. Also returns the height of the state that it saw.</summary>
    /// <exception cref="InspectionException">The view cannot be shown.</exception>
    Task<(Height Height, T Value)> ReadAsync<T>(Func<Inspector, T> view, CancellationToken cancellation);

    /// <summary>Lists the commands of a committed block.</summary>
    /// <exception cref="InspectionException">There is no such block.</exception>
    Listing Commands(Height height, Paging paging);
}

/// <summary>Inspects a running replica. The executor copies one page per turn, and the caller's thread decodes it.</summary>
internal sealed class InspectedReplica(IActorRef executor, Inspector inspector, IReplicaStore store, TimeProvider time) : IInspectedChain
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(10);

    public int MaxItemBytes => Paging.PageBytes;

    public async Task<(Height Height, T Value)> ReadAsync<T>(Func<Inspector, T> view, CancellationToken cancellation)
    {
        using var bound = new Deadline(AnswerBound, time, cancellation);
        return await executor.Ask<(Height, T)>(new Inspect(state => (state.Height, view(state.Inspector))), bound.Token);
    }

    public Listing Commands(Height height, Paging paging) => store.FindCommitted(height) is { } block
        ? inspector.Commands(block, paging)
        : throw NoBlock(height, "this replica", store.OldestHeight, store.CommittedHeight);

    public static InspectionException NoBlock(Height height, string holder, Height oldest, Height newest) => new(oldest > newest
        ? $"{holder} has no committed blocks"
        : $"{holder} has no block at height {height.Number}: it has the blocks from {oldest.Number} to {newest.Number}");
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
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return new Status.Failure(exception);
        }
    }
}
