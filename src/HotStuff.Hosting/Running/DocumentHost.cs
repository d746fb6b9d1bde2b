using System.Reflection;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>Keeps a host away from its chain while a build starts it to generate the OpenAPI document.</summary>
internal static class DocumentHost
{
    public static bool IsAsked => Assembly.GetEntryAssembly()?.GetName().Name == "GetDocument.Insider";

    public static void AddIfAsked(IServiceCollection services)
    {
        if (IsAsked)
            services.AddSingleton<NoReplica>().AddSingleton<IHotStuffClient, SilentClient>();
    }

    /// <summary>
    /// The application's background services start too. A failure would stop the host, and an empty chain could make them erase a copy.
    /// </summary>
    private sealed class SilentClient : IHotStuffClient
    {
        public ClientStatistics Statistics { get; } = new(0, 0, 0, 0, 0, 0, 0, 0, 0);

        public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            new(WaitAsync<CommandResult>(cancellationToken));

        public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            WaitAsync<CommandResult>(cancellationToken);

        public ValueTask SubmitManyAsync(
            ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
            new(WaitAsync<bool>(cancellationToken));

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
            WaitAsync<QueryResult>(cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
            WaitAsync<QueryResult>(cancellationToken);

        public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
            bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
            WaitAsync<IReadOnlyList<NodeStatus?>>(cancellationToken);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private static async Task<T> WaitAsync<T>(CancellationToken cancellation)
        {
            await Task.Delay(TimeSpan.FromSeconds(25), TimeProvider.System, cancellation);
            throw new HotStuffClientException(ClientFailure.Closed, "there is no chain while the build generates the OpenAPI document");
        }
    }
}
