using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Asks the node's actors for their status, and adds that of the store, the ports and the process. Thread-safe.</summary>
internal sealed class StatusReporter(
    NodeSettings settings,
    Genesis genesis,
    OpenedNode opened,
    NodeActors actors,
    ClientPort clientPort,
    OpsMembership ops,
    NodeShutdown shutdown)
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan JoiningTime = TimeSpan.FromSeconds(3);

    private readonly long _started = opened.Runtime.Time.GetTimestamp();
    private readonly CommitWatch _commits = new(opened.Runtime.Time);
    private long _aloneAt = opened.Runtime.Time.GetTimestamp();

    public async Task<NodeReport> ReportAsync(bool withDigest, CancellationToken cancellation) =>
        ReportOf(await AskAsync(withDigest, cancellation)) with { Silences = actors.Counters.Peers.Silences(opened.Runtime.Time) };

    public async Task<PeersSnapshot> PeersAsync(CancellationToken cancellation)
    {
        var peers = (await AskAsync(withDigest: false, cancellation)).Peers;
        return new(peers.Links.Concat(peers.Observers).Select(link => link with { Proven = IsReached(link) }));
    }

    /// <summary>Waits until consensus and executor have answered; false if the node stops first.</summary>
    public async Task<bool> HasStartedAsync()
    {
        // Ask until there is an answer, because a full mailbox drops the request.
        while (!shutdown.HasBegun)
        {
            using var bound = new CancellationTokenSource(AnswerBound, opened.Runtime.Time);
            var inquiry = new StatusInquiry(this, 0, WithDigest: false) { AwaitsStart = true };
            var answer = actors.Consensus.Ask<StatusInquiry>(inquiry, bound.Token);
            await Task.WhenAny(opened.Runtime.Relay(answer), opened.Runtime.Relay(shutdown.WhenStopped));
            if (answer.IsCompletedSuccessfully)
                return true;
        }

        return false;
    }

    /// <summary>Completes a client's inquiry that the actors have answered.</summary>
    public NodeStatus DescribeToClient(IOperatedNode node, StatusInquiry inquiry) => NodeHealth.Of(node, ReportOf(inquiry)).ToStatus();

    /// <summary>The newest pieces of each culprit and kind in turn, so that one culprit cannot push out the others.</summary>
    internal static IEnumerable<Evidence> SampleOf(IEnumerable<Evidence> oldestFirst) => oldestFirst.Reverse()
        .GroupBy(piece => (piece.Culprit, piece.GetType()))
        .SelectMany(same => same.Index())
        .OrderBy(ranked => ranked.Index)
        .Take(NodeStatus.MaxEvidence)
        .Select(ranked => ranked.Item);

    internal static ImmutableArray<ReplicaId> CulpritsIn(Epoch epoch, IEnumerable<Evidence> evidence) =>
        [.. evidence.Where(piece => piece.Epoch == epoch).Select(piece => piece.Culprit).Distinct()];

    private NodeReport ReportOf(StatusInquiry inquiry)
    {
        var (links, time) = (inquiry.Peers.Links.ToList(), opened.Runtime.Time);
        var connected = links.Where(IsReached).Select(link => link.Address.Replica).ToHashSet();
        var heard = connected.Where(peer => !actors.Counters.Peers.IsSilent(peer, links.Count, time)).ToHashSet();
        if (heard.Count == 0)
            Volatile.Write(ref _aloneAt, time.GetTimestamp());
        var aloneAt = Math.Max(Volatile.Read(ref _aloneAt), actors.Counters.Peers.DeafAt(links.Count, time));
        var report = new NodeReport(Describe(inquiry), inquiry.Holdings)
        {
            Protocol = inquiry.Replica,
            Connected = connected,
            Heard = heard,
            HasJustJoined = heard.Count > 0 && time.GetElapsedTime(aloneAt) < JoiningTime,
            Foreign = links.Where(link => link is { IsPresent: true, IsForeign: true }).Select(link => link.Address.Replica).ToHashSet(),
            Busy = inquiry.Busy,
            Storage = inquiry.Storage,
            CommandUsage = actors.Accounts.Commands.Ledger?.Usage(time.GetUtcNow()),
            Responses = inquiry.Responses,
        };
        var bound = CommitWatch.Bound(opened.Epochs.Now.Current.Committee, settings.Pacemaker);
        var awaited = report.Protocol?.UnfinishedChange ?? report.Protocol?.OldestPending;
        return report with { Stalled = _commits.Look(actors.Counters.CommandsCommitted, awaited, bound) };
    }

    private NodeStatus Describe(StatusInquiry inquiry)
    {
        var evidence = opened.Store.Evidence;
        var checkpoint = opened.Store.Snapshots.All.LastOrDefault(snapshot => snapshot.Certificate is not null);
        var usage = opened.Environment.MeasureProcess();
        var known = opened.Epochs.Now;
        var committee = known.Current.Committee;
        return new NodeStatus
        {
            Replica = opened.Self,
            Epoch = committee.Epoch,
            IsValidator = committee.Contains(opened.Self),
            View = inquiry.Replica?.View ?? default,
            Leader = inquiry.Replica?.Leader ?? default,
            Committed = inquiry.Replica?.Committed ?? default,
            LockedView = inquiry.Replica?.LockedView ?? default,
            HighQcView = inquiry.Replica?.HighQcView ?? default,
            Floor = inquiry.Replica?.Floor,
            IsStopping = shutdown.IsAnnounced,
            IsRemembering = inquiry.Replica?.IsRemembering ?? false,
            HighestCertified = inquiry.HighestCertified,
            PendingCommands = (inquiry.Replica?.PendingCommands ?? 0) + (inquiry.Replica?.UnfinishedChange is null ? 0 : 1),
            Timeouts = inquiry.Replica?.Timeouts ?? 0,
            SlowValidators = inquiry.SlowValidators,
            // Removed and invited replicas are linked too, but cannot complete a quorum.
            PeersProven = inquiry.Peers.Links.Count(link => committee.Contains(link.Address.Replica) && IsReached(link)),
            Executed = inquiry.Executed,
            CommandsExecuted = inquiry.CommandsExecuted,
            Duplicates = inquiry.DuplicatesSuppressed,
            StateDigest = inquiry.Digest,
            Hung = inquiry.Busy?.Hung,
            DivergedAt = actors.Checksums.DivergedAt,
            Blocks = actors.Counters.BlocksCommitted,
            ValueHolders = [.. actors.Counters.ValueHolders],
            ValueHost = actors.Counters.ValueHost,
            Version = ProgramVersion.Text,
            RulesVersion = opened.Epochs.LatestVersion,
            PendingEpoch = inquiry.Asker is ClientConnection { WantsPendingEpoch: true } ? known.NextAsJson : null,
            DroppedDraft = inquiry.Replica?.DroppedDraft,
            Clock = opened.Runtime.Time.GetUtcNow(),
            Uptime = opened.Runtime.Time.GetElapsedTime(_started),
            CpuSeconds = usage.Cpu.TotalSeconds,
            RssBytes = usage.ResidentBytes,
            OpsMembers = ops.Current?.Members.Count ?? 0,
            Checkpoint = checkpoint?.Height ?? Height.Genesis,
            Oldest = opened.Store.OldestHeight,
            BlocksFetched = actors.Counters.BlocksFetched,
            SnapshotsFetched = actors.Counters.SnapshotsFetched,
            EvidenceCount = evidence.Count,
            Equivocators = CulpritsIn(committee.Epoch, evidence),
            Resources = Resources(usage),
            Evidence = inquiry.WithEvidence
                ? [.. SampleOf(evidence).Select(piece => (ReadOnlyMemory<byte>)EvidenceCodec.Encode(genesis.ChainId, piece))]
                : [],
        };
    }

    private async Task<StatusInquiry> AskAsync(bool withDigest, CancellationToken cancellation)
    {
        using var bound = new Deadline(AnswerBound, opened.Runtime.Time, cancellation);
        return await actors.Gateway.Ask<StatusInquiry>(new StatusInquiry(this, 0, withDigest), bound.Token);
    }

    // A peer can authenticate over its own connection while ours to it is down.
    private bool IsReached(PeerLink link) => link.IsUp && ConsensusSystem.IsConnected(opened.System, link.Target);

    private NodeResources Resources(ProcessUsage usage)
    {
        var transport = TransportCounters.Of(opened.System);
        return new NodeResources
        {
            CpuUserSeconds = usage.UserCpu.TotalSeconds,
            RssPeakBytes = usage.PeakResidentBytes,
            GcPause = usage.GcPause,
            GcCount = usage.GcCount,
            AllocatedBytes = usage.AllocatedBytes,
            PeerBytesSent = transport.BytesSent,
            PeerBytesReceived = transport.BytesReceived,
            ClientBytesSent = clientPort.BytesSent,
            ClientBytesReceived = clientPort.BytesReceived,
            Flushes = actors.Counters.Flushes,
        };
    }
}
