using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>Tells the nodes that a backup is verified and stored. Those of the key's owner then show its age in their metrics.</summary>
internal static class BackupReport
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(5);

    /// <summary>No node can make it fail, because the backup is valid without the report.</summary>
    public static async Task SendAsync(
        ClientOptions options, ChainStatus status, ReplicaId? source, BackupKey key, CancellationToken cancellation)
    {
        using var deadline = new Deadline(Bound, options.TimeProvider, cancellation);
        var epoch = status.Configuration;
        await Task.WhenAll(epoch.Validators.Where((_, position) => status.Replicas[position] is not null)
            .Concat(epoch.Observers.Where(observer => observer.Replica == source))
            .Select(node => TellAsync(new BackupConnection(options, epoch, status.Addresses?.Present(node) ?? node, key), deadline.Token)));
    }

    private static async Task TellAsync(BackupConnection node, CancellationToken cancellation)
    {
        try
        {
            await using (node)
                await node.AskAsync([new BackupRequest { Kind = BackupRequest.Types.Kind.Completed }], cancellation);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The node is down, or is another member's.
        }
    }
}
