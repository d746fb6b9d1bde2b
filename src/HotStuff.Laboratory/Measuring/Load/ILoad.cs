namespace HotStuff.Laboratory;

/// <summary>Clients, in this process or in others, that can load a cluster once.</summary>
internal interface ILoad : IAsyncDisposable
{
    /// <summary>Commands acknowledged so far.</summary>
    long Committed { get; }

    /// <summary>The lead time that all clients need to learn the start time.</summary>
    TimeSpan Notice { get; }

    /// <summary>Runs the load until every command has completed or failed.</summary>
    Task<LoadResult> RunAsync(LoadWindow window, CancellationToken cancellationToken);
}
