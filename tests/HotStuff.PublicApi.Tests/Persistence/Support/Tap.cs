using System.Collections.Concurrent;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Records the requests to a chain, and lets a test delay or fail commands before or after they execute.</summary>
internal sealed class Tap(IHotStuffClient chain) : IHotStuffClient
{
    public IHotStuffClient Chain { get; set; } = chain;

    public ConcurrentQueue<(EventOperation Operation, ReadOnlyMemory<byte> Bytes)> Requests { get; } = [];

    public Func<EventOperation, Task> Before { get; set; } = _ => Task.CompletedTask;

    public Func<EventOperation, Task> After { get; set; } = _ => Task.CompletedTask;

    /// <summary>Decides when, and how often, a command or query executes. The caller gets the last response.</summary>
    public Func<EventOperation, Func<Task<EventStatus>>, Task> Route { get; set; } = (_, execute) => execute();

    public long History { get; set; }

    public int MaxCommandBytes => Chain.MaxCommandBytes;

    public ClientStatistics Statistics => Chain.Statistics;

    public int Count(EventOperation operation) => Requests.Count(request => request.Operation == operation);

    public async Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        var (operation, before, after) = ((EventOperation)command.Span[0], Before, After);
        Requests.Enqueue((operation, command));
        await before(operation);
        var result = await RouteAsync(command, () => Chain.ReadAsync(command, CancellationToken.None), response => response.Result);
        await after(operation);
        return result;
    }

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        QueryAsync(query, default, cancellationToken);

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default)
    {
        Requests.Enqueue(((EventOperation)query.Span[0], query));
        return RouteAsync(query, () => Chain.QueryAsync(query, atLeast, cancellationToken), response => response.Result);
    }

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Chain.StatusAsync(includeDigest, timeout, cancellationToken);

    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        new(ReadAsync(command, cancellationToken));

    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => Chain.DisposeAsync();

    /// <summary>Runs <paramref name="action"/> once, between the execution and the response of the next such request.</summary>
    public void Interrupt(EventOperation at, Func<Task> action, bool isRetried = false)
    {
        var usual = Route;
        Route = async (operation, execute) =>
        {
            await execute();
            if (operation != at)
                return;
            Route = usual;
            await action();
            if (isRetried)
                await execute();
        };
    }

    private async Task<T> RouteAsync<T>(ReadOnlyMemory<byte> request, Func<Task<T>> execute, Func<T, ReadOnlyMemory<byte>> bytesOf)
        where T : struct
    {
        T response = default;
        await Route((EventOperation)request.Span[0], async () => (EventStatus)bytesOf(response = await execute()).Span[0]);
        return response;
    }
}
