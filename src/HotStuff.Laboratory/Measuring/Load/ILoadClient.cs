using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>One client session that submits commands.</summary>
internal interface ILoadClient : IAsyncDisposable
{
    ClientStatistics Statistics { get; }

    /// <summary>Submits throughout the window, then waits until every command has completed or failed.</summary>
    Task RunAsync(LoadTally tally, CancellationToken cancellationToken);
}
