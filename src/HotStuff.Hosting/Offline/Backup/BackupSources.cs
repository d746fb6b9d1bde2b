using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>The replicas could not supply a part of a backup.</summary>
internal sealed class BackupSourceException(string message, bool isFinal = false) : IOException(message)
{
    /// <summary>Whether starting again would not help.</summary>
    public bool IsFinal => isFinal;
}

/// <summary>
/// Spreads a backup's requests over replicas. Each request goes to the replica that has taken the least time so far, so slow or faulty
/// replicas get only their share of the time.
/// </summary>
internal sealed class BackupSources(IReadOnlyList<BackupConnection> replicas, TimeProvider time, CancellationToken cancellation)
    : IAsyncDisposable
{
    private static readonly TimeSpan FailurePenalty = TimeSpan.FromSeconds(10);

    private readonly Dictionary<BackupConnection, TimeSpan> _waited = replicas.ToDictionary(replica => replica, _ => TimeSpan.Zero);

    /// <summary>Returns the first response that is valid. <paramref name="verify"/> gets one reply per request.</summary>
    public async Task<T> AskAsync<T>(string what, IReadOnlyList<BackupRequest> requests, Func<List<BackupReply>, T?> verify)
        where T : class
    {
        List<string> problems = [];
        foreach (var replica in replicas.OrderBy(replica => _waited[replica]).ToList())
        {
            if (await TryAskAsync(replica, requests, verify, problems) is { } verified)
                return verified;
        }

        throw Failure(what, problems);
    }

    /// <summary>Returns the replies of all replicas that respond, at least one.</summary>
    public async Task<List<(ReplicaId From, BackupReply Reply)>> AskAllAsync(string what, BackupRequest request) =>
        (await AskAllAsync(what, [request])).ConvertAll(one => (one.From, one.Replies[0]));

    /// <inheritdoc cref="AskAllAsync(string, BackupRequest)"/>
    public async Task<List<(ReplicaId From, List<BackupReply> Replies)>> AskAllAsync(string what, IReadOnlyList<BackupRequest> requests)
    {
        List<string> problems = [];
        List<(ReplicaId, List<BackupReply>)> replies = [];
        foreach (var replica in replicas)
        {
            if (await TryAskAsync(replica, requests, reply => reply, problems) is { } all)
                replies.Add((replica.Replica, all));
        }

        return replies.Count > 0 ? replies : throw Failure(what, problems);
    }

    /// <summary>Adds the epochs that the only source proves, and returns its status.</summary>
    public async Task<NodeStatus> AskOnlySourceAsync(ArchiveProofs proofs)
    {
        try
        {
            return await replicas.Single().AskStatusAsync(proofs, cancellation);
        }
        catch (IOException failure)
        {
            throw Failure("its status", [$"{replicas[0].Replica}: {failure.Message}"]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in replicas)
            await replica.DisposeAsync();
    }

    private async Task<T?> TryAskAsync<T>(
        BackupConnection replica, IReadOnlyList<BackupRequest> requests, Func<List<BackupReply>, T?> verify, List<string> problems)
        where T : class
    {
        var started = time.GetTimestamp();
        T? verified = null;
        var problem = "it lacks the data, or sent wrong data";
        try
        {
            verified = verify(await replica.AskAsync(requests, cancellation));
        }
        catch (IOException failure)
        {
            problem = failure.Message;
        }

        _waited[replica] += time.GetElapsedTime(started) + (verified is null ? FailurePenalty : TimeSpan.Zero);
        if (verified is null)
            problems.Add($"{replica.Replica}: {problem}");
        return verified;
    }

    private BackupSourceException Failure(string what, List<string> problems) => replicas.All(replica => replica.IsDenied)
        ? new("no replica accepts this key: use a current replica's key, or a client key that is in hotstuff.backup-keys", isFinal: true)
        : new($"no replica supplies {what} ({string.Join("; ", problems)})");
}
