using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Queries a host's replica, which may not have started yet, with the grant and the timeout of the host's client.</summary>
internal sealed class OwnReads(ClientOptions options, Task<IOwnReplica> started)
{
    public const string NotStarted = "this host's replica has not started: send from a BackgroundService, or from a hosted service "
        + "that is added after the replica, or write initial rows in Begin";

    /// <summary>Null until the replica has started.</summary>
    public IOwnReplica? Replica => started.IsCompletedSuccessfully ? started.GetAwaiter().GetResult() : null;

    /// <inheritdoc cref="IOwnReplica.WhyUnreadable"/>
    public string? WhyUnreadable => Replica is { } replica ? replica.WhyUnreadable(Grant) : NotStarted;

    private ClientGrant? Grant => options.Credentials?.Grant;

    /// <inheritdoc cref="IOwnReplica.QueryAsync"/>
    public Task<OwnAnswer> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellation) =>
        UseAsync((replica, deadline) => replica.QueryAsync(query, atLeast, Grant, deadline), atLeast, cancellation);

    /// <summary>A new replica knows whether it is an observer only once it has caught up with its first epoch.</summary>
    public Task<MemberUsers?> UsersAsync(CancellationToken cancellation) => UseAsync(
        async (replica, deadline) =>
        {
            await replica.WhenReadableAsync(Height.Genesis, Grant, deadline);
            return MemberUsers.Of(replica.CallerFor(Grant), [.. replica.Epochs.All.Select(epoch => epoch.Limits)]);
        },
        Height.Genesis,
        cancellation);

    private async Task<T> UseAsync<T>(Func<IOwnReplica, CancellationToken, Task<T>> use, Height atLeast, CancellationToken cancellation)
    {
        await CallerContext.LeaveAsync();
        using var deadline = new Deadline(ClientOptions.ForTimer(options.OverallTimeout), options.TimeProvider, cancellation);
        try
        {
            return await use(await started.WaitAsync(deadline.Token), deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw WhyUnreadable is { } problem
                ? new HotStuffClientException(ClientFailure.ReplicaUnavailable, problem)
                : new HotStuffClientException(ClientFailure.TimedOut, Replica!.Height < atLeast
                    ? $"this host's replica has not reached height {atLeast.Number} in time"
                    : "this host's replica was busy until the query timed out")
                {
                    MayHaveRun = false,
                };
        }
    }
}
