using System.Diagnostics.Metrics;
using System.IO.Enumeration;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Transport;

namespace HotStuff.Web;

/// <summary>
/// A node's observable instruments (docs/reference/metrics.md). Status values date from the last <see cref="RefreshAsync"/>, and are absent
/// while the replica does not answer.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    public const string Requests = "hotstuff.requests";
    public const string RequestTime = "hotstuff.request_time";
    public const string TableOperations = "hotstuff.table_operations_peak";
    public const string ValidatorWorking = "hotstuff.validator_working";
    public const string ValidatorSlow = "hotstuff.validator_slow";
    public const string ValidatorUnpaid = "hotstuff.validator_unpaid";
    public const string StorageUsed = "hotstuff.storage_used";
    public const string HistoryUsed = "hotstuff.history_used";
    public const string ResponsesUsed = "hotstuff.responses_used";
    public const string ResponsesLimit = "hotstuff.responses_limit";
    public const string HungHeight = "hotstuff.hung_height";
    public const string BannedReads = "hotstuff.banned_reads";

    private readonly Meter _meter = new(NodeInstruments.MeterName);
    private readonly NodeObserver _observer;
    private readonly KeyValuePair<string, object?> _replica;
    private readonly Instrument _answering;
    private volatile NodeHealth? _health;

    public NodeMetrics(IOperatedNode node, NodeObserver observer, Func<int> watchers)
    {
        _observer = observer;
        _replica = NodeInstruments.Tag(node.Self);
        RequestSeries = (node.Counters.Requests?.Labels.Names.Count ?? 0) * RequestCounters.Outcomes.Count;
        ObserveProtocol();
        ObserveValidators(node);
        ObserveHoldings();
        ObserveRefusals(node);
        ObserveRequests(node.Counters);
        ObserveHangs(node.Counters);
        ObserveExpiriesAndDisk(node);
        ObserveBackupAndArchive(node);
        ObserveQuotas(node);
        ObserveResponses(node);
        ObservePrivateValues(node.Counters);
        _answering = Gauge("hotstuff.answering", null, "1 if the replica responds, else 0", () => Report is null ? 0 : 1);
        Gauge("hotstuff.ready", null, "1 if the replica is ready (/readyz), else 0", () => _health?.IsReady == true ? 1 : 0);
        _meter.CreateObservableGauge(
            "hotstuff.finding",
            () => (_health?.Findings ?? []).Select(finding => new Measurement<long>(1, _replica, new("code", Names.Of(finding.Code)))),
            unit: null,
            "1 for each thing that is wrong with the replica; absent otherwise");
        Gauge("hotstuff.paused", null, "1 if an operator has paused the replica, else 0", () => node.IsPaused ? 1 : 0);
        Gauge("hotstuff.evidence", "{piece}", "Pieces of evidence that a replica signed conflicting messages", () => node.Evidence.Count);
        Gauge("hotstuff.ops_members", "{member}", "Visible members of the management cluster", () => node.Ops?.Members.Count ?? 0);
        Gauge("hotstuff.watchers", "{watcher}", "Open live pages that this node serves", () => watchers());
        ByReason<Consensus.EntryReason>("hotstuff.views_entered", "{view}", "Views entered, by what started them", node.Counters.EnteredBy);
        Counter("hotstuff.blocks", "{block}", "Blocks committed", () => node.Counters.BlocksCommitted);
        Counter("hotstuff.blocks_fetched", "{block}", "Blocks fetched from other replicas", () => node.Counters.BlocksFetched);
        Counter("hotstuff.snapshots_fetched", "{snapshot}", "Snapshots fetched from other replicas", () => node.Counters.SnapshotsFetched);
        Counter("hotstuff.states_discarded", "{state}", "States that differed from a certified one", () => node.Counters.StatesDiscarded);
    }

    /// <summary>The number of series of <see cref="Requests"/>, which the state machine's declarations fix.</summary>
    public int RequestSeries { get; }

    /// <summary>Whether a collector is listening.</summary>
    public bool IsObserved => _answering.Enabled;

    private NodeReport? Report => _health?.Report;

    public bool IsOfAnotherNode(Instrument instrument) =>
        instrument.Meter.Name == NodeInstruments.MeterName && instrument.Meter != _meter && instrument.Meter != NodeInstruments.Meter;

    public async Task RefreshAsync() => _health = await _observer.LookAsync();

    public void Dispose() => _meter.Dispose();

    private void ObserveProtocol()
    {
        StatusGauge("hotstuff.view", null, "The current view", status => status.View.Number);
        StatusGauge("hotstuff.leader", null, "The leader of the current view", status => status.Leader.Index);
        StatusGauge("hotstuff.locked_view", null, "The view of the locked block", status => status.LockedView.Number);
        StatusGauge("hotstuff.high_qc_view", null, "The view of the highest quorum certificate", status => status.HighQcView.Number);
        StatusGauge("hotstuff.committed_height", null, "The height of the last committed block", status => status.Committed.Number);
        StatusGauge("hotstuff.executed_height", null, "The height of the last executed block", status => status.Executed.Number);
        StatusGauge("hotstuff.checkpoint_height", null, "The height of the newest certified snapshot", status => status.Checkpoint.Number);
        StatusGauge(
            "hotstuff.diverged_height",
            null,
            "The block at which the replica diverged from other replicas; 0 if it has not",
            status => status.DivergedAt?.Number ?? 0);
        StatusGauge("hotstuff.oldest_height", null, "The height of the oldest stored block", status => status.Oldest.Number);
        StatusGauge("hotstuff.peers_proven", "{peer}", "Other validators, connected and authenticated", status => status.PeersProven);
        StatusGauge("hotstuff.pending_commands", "{command}", "Commands waiting to be proposed", status => status.PendingCommands);
        StatusGauge("hotstuff.uptime", "s", "Time since the process started", status => status.Uptime.TotalSeconds);
        ReportGauge(
            "hotstuff.clock_difference",
            "s",
            "How far the other replicas' clocks are ahead of this one's (negative: behind); 0 for harmless differences",
            report => report.Protocol is { } protocol ? protocol.ClockDifference?.TotalSeconds ?? 0 : null);
        StatusCounter("hotstuff.timeouts", "{view}", "Views that ended with a timeout certificate", status => status.Timeouts);
        StatusCounter("hotstuff.commands", "{command}", "Commands executed", status => status.CommandsExecuted);
        StatusCounter(
            "hotstuff.duplicates", "{command}", "Duplicate commands that were not executed again", status => status.Duplicates);
    }

    /// <summary>These let an owner monitor the chain from its own replica alone.</summary>
    private void ObserveValidators(IOperatedNode node)
    {
        Gauge("hotstuff.voting", null, "1 if the replica is a validator of the current epoch, else 0", () => IsVoting() ? 1 : 0);
        Gauge("hotstuff.quorum", "{validator}", "Validators that a commit needs", () => node.Configuration.Committee.Quorum);
        Gauge("hotstuff.max_faulty", "{validator}", "Faulty validators that are tolerated", () => node.Configuration.Committee.MaxFaulty);
        ValidatorGauge(
            ValidatorWorking,
            "1 if the validator is connected and sends protocol messages, or is this replica and does its part, else 0",
            findings => !findings.Any(finding => finding.PreventsWork));
        ValidatorGauge(
            ValidatorSlow,
            "1 if this replica finds the validator slow as a leader, else 0",
            findings => findings.Any(finding => finding.Code == ReplicaCondition.Slow));
        _meter.CreateObservableCounter(
            ValidatorUnpaid,
            () => node.Configuration.Committee.Validators.Select(one => Of(one, node.Counters.UnpaidBytesOf(one))),
            "By",
            "Size of the batches in the validator's blocks for which no member's command quota has paid");

        bool IsVoting() => node.Configuration.Committee.Contains(node.Self);

        void ValidatorGauge(string name, string help, Func<IReadOnlyList<Finding>, bool> holds) => _meter.CreateObservableGauge(
            name,
            () => _health is { Report: not null } last && IsVoting()
                ? last.Validators.Select(one => Flag(one.Replica, holds(one.Findings)))
                : [],
            unit: null,
            help);

        Measurement<long> Flag(Consensus.ReplicaId validator, bool value) => Of(validator, value ? 1 : 0);

        Measurement<long> Of(Consensus.ReplicaId validator, long value) => new(
            value,
            _replica,
            new("validator", validator.ToString()),
            new("member", node.Owners.Of(validator) ?? ""));
    }

    private void ObserveHoldings()
    {
        ReportGauge("hotstuff.mempool", "By", "Size of the commands waiting to be proposed", report => report.Holdings?.Bytes);
        ReportGauge(
            "hotstuff.uncommitted_blocks", "{block}", "Uncommitted blocks in memory", report => report.Holdings?.Blocks);
        ReportGauge("hotstuff.shares", "{share}", "Signature shares of votes and complaints in memory", report => report.Holdings?.Shares);
        ReportGauge("hotstuff.orphans", "{proposal}", "Proposals whose parent block is missing", report => report.Holdings?.Orphans);
    }

    private void ObserveRefusals(IOperatedNode node)
    {
        var transport = TransportCounters.Of(node.ConsensusSystem);
        var drops = MailboxDrops.Of(node.ConsensusSystem);
        ByReason<Consensus.Refusal>("hotstuff.refusals", "{input}", "Inputs that the protocol rejected", node.Counters.RefusedFor);
        ByReason<LinkRefusal>(
            "hotstuff.link_refusals", "{message}", "Rejected handshake messages from other replicas", node.Links.Refused);
        ByReason<TransportRefusal>(
            "hotstuff.transport_refusals",
            "{refusal}",
            "Connections and messages that the consensus port rejected",
            transport.Refused);
        ByReason<TransportRefusal>(
            "hotstuff.ops_refusals",
            "{refusal}",
            "Connections and messages that the management port rejected",
            reason => node.Ops is { } ops ? TransportCounters.Of(ops.System).Refused(reason) : 0);
        ByReason<ClientDisconnect>(
            "hotstuff.client_disconnects", "{connection}", "Closed client connections, by reason", node.ClientDisconnects);
        Counter(
            "hotstuff.unproven_messages",
            "{message}",
            "Messages from unauthenticated senders",
            () => node.Counters.UnprovenMessages);
        Counter("hotstuff.failed_queries", "{query}", "Queries that the state machine failed to answer", () => node.Counters.QueriesFailed);
        Counter(
            "hotstuff.dropped_while_paused",
            "{message}",
            "Messages dropped while the replica was paused by an operator",
            () => node.Counters.DroppedWhilePaused);
        Counter(
            "hotstuff.transport_unsent",
            "{message}",
            "Outgoing messages dropped because a replica's send queue was full",
            () => transport.Unsent);
        _meter.CreateObservableCounter(
            "hotstuff.mailbox_drops",
            () => (Measurement<long>[])
                [new(drops.Peer, _replica, new("source", "peer")), new(drops.Client, _replica, new("source", "client"))],
            "{message}",
            "Incoming messages dropped because a mailbox was full");
    }

    private void ObserveRequests(NodeCounters counters)
    {
        _meter.CreateObservableCounter(
            Requests,
            () => ByName((requests, name, label) => RequestCounters.Outcomes.Select(outcome =>
                new Measurement<long>(requests.CountOf(name, outcome), _replica, label, new("outcome", Names.Of(outcome))))),
            "{request}",
            "Commands, queries and timers of a typed service, by name and outcome");
        _meter.CreateObservableCounter(
            RequestTime,
            () => ByName<double>((requests, name, label) => [new(requests.TimeOf(name).TotalSeconds, _replica, label)]),
            "s",
            "Time that the state machine spent on requests, by name");
        _meter.CreateObservableGauge(
            TableOperations,
            () => ByName<long>((requests, name, label) => [new(requests.Labels.Operations.Of(name), _replica, label)]),
            "{operation}",
            "Most table operations of one request in the last one to two hours of block time, by name");
        _meter.CreateObservableGauge(
            "hotstuff.table_operations_limit",
            () => counters.Requests?.Labels.Operations.Budget is { } budget ? (Measurement<long>[])[new(budget, _replica)] : [],
            "{operation}",
            "Table operations that the active rules allow each request");

        IEnumerable<Measurement<T>> ByName<T>(Func<RequestCounters, int, KeyValuePair<string, object?>, IEnumerable<Measurement<T>>> read)
            where T : struct => counters.Requests is { } requests
            ? requests.Labels.Names.SelectMany((name, index) => read(requests, index, new("name", name)))
            : [];
    }

    private void ObserveHangs(NodeCounters counters)
    {
        // The block is the value, because a label for it would add a series with each hang.
        _meter.CreateObservableGauge(
            HungHeight,
            () => Report?.Status.Hung is { } hung ? [Of(hung.Height.Number, hung)] : Array.Empty<Measurement<long>>(),
            unit: null,
            "The block of the request from which the state machine does not return; absent if there is none");
        _meter.CreateObservableGauge(
            BannedReads,
            () => (counters.Bans?.Banned ?? []).CountBy(read => read.Request with { Height = default })
                .Select(one => Of(one.Value, one.Key)),
            "{read}",
            "Reads that the replica rejects, because they have hung or crashed it; absent if there are none");

        Measurement<long> Of(long value, StateMachine.NamedRequest request) =>
            new(value, _replica, new("kind", Names.Of(request.Kind)), new("name", request.Name), new("member", request.Member));
    }

    private void ObserveExpiriesAndDisk(IOperatedNode node)
    {
        ExpiryMetric.Create(_meter, () => ExpiryMetric.Measure(node.Expiries, _replica));
        if (node.DataDirectory is not { } directory)
            return;
        Gauge("hotstuff.data_directory", "By", "Size of the files in the data directory", () => DataDirectory.Size(directory));
        Gauge("hotstuff.data_free", "By", "Free space of the file system with the data directory", () => DataDirectory.Free(directory));
    }

    private void ObserveBackupAndArchive(IOperatedNode node)
    {
        Gauge(
            "hotstuff.last_backup_timestamp",
            "s",
            "Unix time of the last backup that was completed with the node's key or one of its backup keys; 0 if there is none",
            () => node.LastBackupSeconds);
        if (node.Archive is not { Directory: var directory })
            return;
        Gauge("hotstuff.archived_height", null, "The height of the archive's last block on disk", () => node.Archive?.Height.Number);
        Gauge("hotstuff.archive_free", "By", "Free space of the file system with the archive", () => DataDirectory.Free(directory));
    }

    private void ObserveQuotas(IOperatedNode node)
    {
        ReportGauge("hotstuff.storage_quota", "By", "The bytes that each member may store", report => report.Storage?.Quota);
        _meter.CreateObservableGauge(StorageUsed, () => Used(Report?.Storage), "By", "The part of its storage quota that a member uses");
        ReportGauge("hotstuff.history_quota", "By", "The bytes that each member may order per hour", report => report.CommandUsage?.Quota);
        _meter.CreateObservableGauge(
            HistoryUsed, () => Used(Report?.CommandUsage), "By", "The part of its command quota that a member uses");

        IEnumerable<Measurement<long>> Used(StateMachine.StorageUsage? usage)
        {
            if (usage is null)
                yield break;
            var names = node.Genesis.NamesIn(node.Configuration);
            foreach (var (owner, bytes) in usage.Members)
                yield return new(bytes, _replica, new("member", names.Of(owner) ?? owner));
        }
    }

    private void ObserveResponses(IOperatedNode node)
    {
        _meter.CreateObservableGauge(ResponsesUsed, () => Each(share => share.Used), "By", "The size of a member's stored responses");
        _meter.CreateObservableGauge(
            ResponsesLimit, () => Each(share => share.Limit), "By", "The size from which the member's commands can be rejected");

        IEnumerable<Measurement<long>> Each(Func<StateMachine.ResponseShare, long> value)
        {
            var names = node.Genesis.NamesIn(node.Configuration);
            foreach (var share in Report?.Responses ?? [])
            {
                var member = names.Of(share.Owner) ?? share.Owner;
                yield return new(value(share), _replica, new("member", member), new("commands", share.Commands));
            }
        }
    }

    private void ObservePrivateValues(NodeCounters counters)
    {
        Gauge("hotstuff.values_missing", "{value}", "Private values that the host should hold, but lacks", () => counters.Values?.Missing);
        Gauge("hotstuff.values_set_aside", "{value}", "Private values that the chain does not know", () => counters.Values?.SetAside);
    }

    private ObservableGauge<long> Gauge(string name, string? unit, string description, Func<long?> value) =>
        _meter.CreateObservableGauge(name, () => Known(value()), unit, description);

    private void Counter(string name, string unit, string description, Func<long> value) =>
        _meter.CreateObservableCounter(name, () => new Measurement<long>(value(), _replica), unit, description);

    private void StatusGauge(string name, string? unit, string description, Func<NodeStatus, double> value) =>
        ReportGauge(name, unit, description, report => value(report.Status));

    private void StatusCounter(string name, string unit, string description, Func<NodeStatus, double?> value) =>
        _meter.CreateObservableCounter(name, () => Known(Report is { } report ? value(report.Status) : null), unit, description);

    private void ReportGauge(string name, string? unit, string description, Func<NodeReport, double?> value) =>
        _meter.CreateObservableGauge(name, () => Known(Report is { } report ? value(report) : null), unit, description);

    private IEnumerable<Measurement<T>> Known<T>(T? value)
        where T : struct => value is { } known ? [new(known, _replica)] : [];

    private void ByReason<T>(string name, string unit, string description, Func<T, long> count)
        where T : struct, Enum
    {
        var reasons = Enum.GetValues<T>()
            .Select(reason => (Reason: reason, Tag: new KeyValuePair<string, object?>("reason", Names.Of(reason))))
            .ToArray();
        _meter.CreateObservableCounter(
            name, () => reasons.Select(reason => new Measurement<long>(count(reason.Reason), _replica, reason.Tag)), unit, description);
    }
}

/// <summary>Used and free space of the data directory.</summary>
internal static class DataDirectory
{
    private static readonly EnumerationOptions Everything = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None };

    /// <summary>Total bytes. Checkpoints are hard links, so each inode counts once. Files may change during the scan.</summary>
    public static long? Size(string directory) => Try(() =>
    {
        var counted = new HashSet<(long Device, long Inode)>();
        var lengths = new FileSystemEnumerable<long>(directory, (ref entry) => entry.Length, Everything)
        {
            ShouldIncludePredicate = (ref entry) =>
                !entry.IsDirectory && (FileStatus.InodeOf(entry.ToFullPath()) is not { } inode || counted.Add(inode)),
        };
        return lengths.Sum();
    });

    /// <summary>Bytes available to this user.</summary>
    public static long? Free(string directory) => !Directory.Exists(directory) ? null : Try(() =>
        new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(Path.GetFullPath(directory))! : directory).AvailableFreeSpace);

    // Returns null if the measurement fails, since the directory may have been deleted, or be on a network share.
    private static long? Try(Func<long> measure)
    {
        try
        {
            return measure();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
