namespace HotStuff.Cluster.Gateway;

/// <summary>
/// The credit of one connection's queries that wait for a later block. They count with their own size here, and not against the
/// <see cref="ReadingCredit"/>, where they would block the command that makes the next block. Thread-safe.
/// </summary>
/// <param name="reading">The connection's credit for requests that are being processed.</param>
/// <param name="shared">The waiting queries of all connections.</param>
/// <param name="address">The client's address.</param>
internal sealed class WaitingQueries(ReadingCredit reading, SharedCredit shared, CallerAddress address)
{
    /// <summary>The limit of all connections together.</summary>
    public const int MaxBytesInAll = 4 * MaxBytes;

    /// <summary>The limit of one connection.</summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>What a query costs in addition to its bytes.</summary>
    public const int Overhead = 1024;

    private readonly Lock _lock = new();
    private long _bytes;

    public bool IsUsed => Volatile.Read(ref _bytes) > 0;

    /// <summary>
    /// Exchanges a query's reading credit for waiting credit; false if there is none. A connection may always have one waiting query.
    /// </summary>
    public bool TryBegin(int queryBytes)
    {
        lock (_lock)
        {
            if (_bytes > 0 && (_bytes >= MaxBytes || shared.IsUsedUp(address)))
                return false;
            Count(queryBytes + Overhead);
        }

        reading.ReleaseQuery();
        return true;
    }

    /// <summary>
    /// Ends a wait. <paramref name="resume"/> runs on any thread once the query has reading credit again, so the responses of queries that
    /// wake together are bounded like those of other queries. It does not run if the connection has ended.
    /// </summary>
    public void End(int queryBytes, Action resume) => reading.TakeQueryLater(isOpen =>
    {
        Release(queryBytes);
        if (isOpen)
            resume();
    });

    /// <summary>Ends a wait that needs no response.</summary>
    public void Release(int queryBytes)
    {
        lock (_lock)
            Count(-(queryBytes + Overhead));
    }

    private void Count(int bytes)
    {
        Volatile.Write(ref _bytes, _bytes + bytes);
        shared.Count(address, bytes);
    }
}
