namespace HotStuff.Client.Sessions;

/// <summary>Asks an epoch's observers for their status, over links that are in no <see cref="LinkPool"/> and so decide nothing.</summary>
internal static class ObserverNodeStatus
{
    public static async Task<IReadOnlyList<Follower>> AskAsync(
        ClusterConnection connection, ClientOptions options, ChainStatus chain, TimeSpan timeout, CancellationToken cancellation)
    {
        var epoch = chain.Configuration;
        if (epoch is not { ObserverOrder: { } order, ObserverIdentities: { } keys })
            return [];
        var all = epoch.Observers.Select(connection.Addresses.Present)
            .Select(observer => new ReplicaLink(observer, options, connection.HelloSession, keys, connection));
        var links = new EpochLinks(epoch, [.. all], start: default) { Committee = order };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = links.All.Select(link => options.Runtime.Run(() => link.RunAsync(stop.Token))).ToList();
        try
        {
            var tried = Task.WhenAll(links.All.Select(link => options.Runtime.Relay(link.Tried)));
            await Task.WhenAny(tried, options.Runtime.Relay(Task.Delay(timeout / 2, options.TimeProvider, stop.Token)));
            var answers = await connection.Queries.StatusAsync(
                links, includeDigest: false, timeout / 2, includeEvidence: false, cancellation);
            return [.. links.All.Zip(answers, (link, status) => new Follower(link.Target, status))];
        }
        finally
        {
            await options.Runtime.CancelAsync(stop);
            await Task.WhenAll(running);
        }
    }
}
