using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>
/// The collections of a node that may grow large, by type and field, with the setting or documented number that bounds each.
/// </summary>
internal static class KnownBounds
{
    public static Dictionary<string, long> Of(NodeSettings settings, IReadOnlyList<EpochConfiguration> epochs)
    {
        // A table shrinks to a lower limit only when it is used.
        var (sessions, window) = (epochs.Max(epoch => epoch.Limits.MaxSessions), epochs.Max(epoch => epoch.Limits.ClientWindow));
        (long Bound, string[] Names)[] bounds =
        [
            (sessions, ["ClientTable._sessions", "ClientTable._byActivity"]),
            ((long)sessions * window, ["ClientTable._kept", "Share.Kept"]),
            // Forgotten results stay in the list until they are half of it.
            ((2 * window) + 16, ["ClientSession._kept"]),
            (
                settings.Bounds.MempoolCommands,
                [
                    "Mempool._byKey", "Mempool._byExpiry", "OriginQueue._byArrival", "OriginQueue._byClient", "OriginQueue._clients",
                    "ClientQueue.Batches", "LaneSender._queued", "LaneSender._retries",
                ]
            ),
            (settings.Consensus.MailboxPeerMessages, ["Backlog._entries"]),
            (settings.Consensus.MailboxClientMessages, ["Queue._clients"]),
            (settings.Sync.MaxBlocks, ["Descent._newestFirst"]),
            // A lagging replica notes each certified block that it stores ahead. The limit is in bytes, and starts again with a commit.
            (epochs.Max(epoch => epoch.Limits.SnapshotBytes) / 64, ["MissingBlocks._storedHeights", "FetchBlocks.Stored"]),
            // For each of its last proposals, a leader notes which batches it has sent to which peer.
            (epochs.Max(epoch => (long)epoch.Committee.Size * epoch.Limits.MaxBlockCommands), ["ProposalCompactor._proposed"]),
            // Lanes have the mempool's limit in bytes, and hold batches.
            (settings.Bounds.MempoolBytes / 64, ["Lane.Entries", "Lanes._byKey", "Lanes._byExpiry", "LaneSender._leaving"]),
            (RefusalLog.Capacity, ["RefusalLog._oldestFirst"]),
            (ChangePusher.MaxSharedPages, ["ChangePusher._shared"]),
            // 64 MiB in chunks of 128 KiB.
            (512, ["KeyValueChanges._chunks"]),
            (ExpiringResponses.MaxResponses, ["ExpiringResponses._ahead"]),
            (ChangedKeys.MaxBatches, ["ChangedKeys._runs"]),
            (settings.Gateway.MaxPendingCommands, ["GatewayClient.Pending", "Window.InFlight"]),
            // Abandoned batches stay until the queue has doubled.
            (Math.Max(1024, 2 * settings.Gateway.MaxPendingCommands), ["FairQueue._items"]),
            (8192, ["Mempool._committed", "Mempool._committedOrder", "RecentBatches._keys", "RecentBatches._order"]),
            (32_768, ["DigestCache._young", "DigestCache._old"]),
            // The clients of six blocks, each with at most 512 batches.
            (6 * 512, ["PromptClients._recent"]),
            // Members get an account beyond the limit.
            (Accounts.MaxAccounts + ClientAuthorities.MaxKeys, ["Accounts._accounts"]),
            // A session stays while it has a connection or a pending command.
            (
                settings.Gateway.MaxConnections + 64 + (2 * settings.Gateway.MaxPendingCommands),
                ["Accounts.Sessions", "ConnectedClients._clients"]
            ),
            (Math.Max(settings.Gateway.MaxConnections + 64, 2 * settings.Consensus.MaxConnections), ["ConnectionLimit._slots"]),
            (settings.Consensus.MaxQueuedBytes / Network.PeerRef.Overhead, ["DeferredFrames._queues"]),
            (2 * GroupCommit.MaxWaiting, ["GroupCommit._waiting"]),
            (WaitingQueries.MaxBytesInAll / WaitingQueries.Overhead, ["QueryScheduler._waiting", "ChangePusher._waiting"]),
        ];
        return bounds.SelectMany(row => row.Names.Select(name => KeyValuePair.Create(name, row.Bound)))
            .ToDictionary(StringComparer.Ordinal);
    }
}
