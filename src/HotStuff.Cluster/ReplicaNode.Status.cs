using System.Diagnostics;
using Akka.Actor;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <content>Status reports.</content>
public sealed partial class ReplicaNode
{
    private static readonly TimeSpan BetweenPeaks = TimeSpan.FromSeconds(1);

    private PeakMemory? _peak;

    /// <summary>Waits until consensus and executor have answered; false if the node stops first.</summary>
    internal async Task<bool> HasStartedAsync()
    {
        // A full mailbox drops the request.
        while (Volatile.Read(ref _stopping) == 0)
        {
            var answer = _consensus.Ask<StatusInquiry>(new StatusInquiry(this, 0, WithDigest: false), AnswerBound);
            await Task.WhenAny(answer, WhenStopped);
            if (answer.IsCompletedSuccessfully)
                return true;
        }

        return false;
    }

    private NodeStatus DescribeNode(StatusInquiry inquiry)
    {
        var (evidence, processor, resident) = (_store.Evidence, Environment.CpuUsage, Environment.WorkingSet);
        return new NodeStatus
        {
            Replica = _self,
            Epoch = Configuration.Epoch,
            IsValidator = Configuration.Committee.Contains(_self),
            View = inquiry.Replica?.View ?? default,
            Leader = inquiry.Replica?.Leader ?? default,
            Committed = inquiry.Replica?.Committed ?? default,
            LockedView = inquiry.Replica?.LockedView ?? default,
            HighQcView = inquiry.Replica?.HighQcView ?? default,
            Floor = inquiry.Replica?.Floor,
            IsStopping = _saysItStops || Volatile.Read(ref _stopping) != 0,
            IsRemembering = inquiry.Replica?.IsRemembering ?? false,
            HighestCertified = inquiry.HighestCertified,
            PendingCommands = inquiry.Replica?.PendingCommands ?? 0,
            Timeouts = inquiry.Replica?.Timeouts ?? 0,
            PeersProven = inquiry.Peers.Links.Count(IsReached),
            Executed = inquiry.Executed,
            CommandsExecuted = inquiry.CommandsExecuted,
            Duplicates = inquiry.DuplicatesSuppressed,
            StateDigest = inquiry.Digest,
            Blocks = _counters.BlocksCommitted,
            Version = ProgramVersion.Text,
            Uptime = TimeProvider.System.GetElapsedTime(_started),
            CpuSeconds = processor.TotalTime.TotalSeconds,
            RssBytes = resident,
            OpsMembers = Ops?.Members.Count ?? 0,
            Checkpoint = _store.Snapshots.All.LastOrDefault(snapshot => snapshot.Certificate is not null)?.Height ?? Height.Genesis,
            Oldest = _store.OldestHeight,
            BlocksFetched = _counters.BlocksFetched,
            SnapshotsFetched = _counters.SnapshotsFetched,
            EvidenceCount = evidence.Count,
            Resources = Resources(processor.UserTime, resident),
            Evidence = inquiry.WithEvidence
                ? [.. evidence.Take(NodeStatus.MaxEvidence)
                    .Select(piece => (ReadOnlyMemory<byte>)EvidenceCodec.Encode(Genesis.ChainId, piece))]
                : [],
        };
    }

    // A peer stays authenticated after its process exits, so the connection is checked too.
    private bool IsReached(PeerLink link) => link.Proven && IsConnected(link.Target);

    private bool IsConnected(IActorRef peer) => OutboundConnections.Of(_system).Find(peer.Path.Address) is not null;

    private NodeResources Resources(TimeSpan userTime, long resident)
    {
        var transport = TransportCounters.Of(_system);
        return new NodeResources
        {
            CpuUserSeconds = userTime.TotalSeconds,
            RssPeakBytes = Math.Max(resident, RecentPeak()),
            GcPause = GC.GetTotalPauseDuration(),
            GcCount = GC.CollectionCount(0),
            AllocatedBytes = GC.GetTotalAllocatedBytes(),
            PeerBytesSent = transport.BytesSent,
            PeerBytesReceived = transport.BytesReceived,
            ClientBytesSent = _listener?.BytesSent ?? 0,
            ClientBytesReceived = _listener?.BytesReceived ?? 0,
            Flushes = _counters.Flushes,
        };
    }

    // On Linux, Process reads one file per thread. The value is cached, because every client that was idle requests a status.
    private long RecentPeak()
    {
        if (_peak is { } known && Stopwatch.GetElapsedTime(known.At) < BetweenPeaks)
            return known.Bytes;
        using var process = Process.GetCurrentProcess();
        return (_peak = new PeakMemory(process.PeakWorkingSet64, Stopwatch.GetTimestamp())).Bytes;
    }

    private sealed record PeakMemory(long Bytes, long At);
}
