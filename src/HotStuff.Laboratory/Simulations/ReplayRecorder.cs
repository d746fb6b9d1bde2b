using System.Collections.Immutable;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Records a simulated cluster as frames for the replay page.</summary>
internal sealed class ReplayRecorder
{
    private readonly SimulatedCluster _cluster;
    private readonly Diary[] _diaries;
    private readonly MessageLog _messages;

    /// <summary>Attaches to a cluster before it starts.</summary>
    public ReplayRecorder(SimulatedCluster cluster)
    {
        _cluster = cluster;
        _diaries = [.. cluster.Replicas.Select(replica => new Diary(cluster, replica))];
        _messages = new MessageLog(cluster);
        cluster.Watch += _messages.Send;
        cluster.Arrived += _messages.Hear;
        cluster.Observe += (replica, happened, _) => _diaries[replica.Node].Open(happened);
        cluster.Doing += (replica, effect) => _diaries[replica.Node].Add(effect);
    }

    /// <summary>Builds the trace. The run's <see cref="Tracer"/> events and its violation, if any, become notes.</summary>
    public ReplayTrace Finish(string title, string command, IEnumerable<TraceEvent> events, string? violation = null)
    {
        foreach (var diary in _diaries)
            diary.Close();
        var committee = _cluster.Keys.Committee;
        var now = _cluster.Now.TotalMilliseconds;
        var members = _cluster.Replicas.Select(one => new ReplayMember(one.Node, $"{one.Id}{(one.Node == one.Id.Index ? "" : "′")}"));
        var notes = events.Where(one => one.Text != violation && KindOf(one) is not null)
            .Select(one => new ReplayNote(one.At.TotalMilliseconds, one.From < 0 ? null : one.From, KindOf(one)!, one.Text.Split('\n')[0]));
        if (violation is not null)
            notes = notes.Append(new ReplayNote(now, null, "violation", violation.Split('\n')[0]));
        var described = new ReplayCluster(
            committee.Chain.ToString(), _cluster.Rules.Name, "simulated signatures", _cluster.Leaders.Name,
            committee.Size, committee.MaxFaulty, committee.Quorum, [.. members]);
        var frames = _diaries.SelectMany(diary => diary.Frames).OrderBy(frame => frame.At);
        return new ReplayTrace(title, command, now, described, [.. frames], _messages.All, [.. notes]);
    }

    private static string? KindOf(TraceEvent one) => one.Kind switch
    {
        TraceKind.Crash => "crash",
        TraceKind.Start => "start",
        TraceKind.Client => "client",
        TraceKind.Note => one.Text.StartsWith("GST", StringComparison.Ordinal) ? "gst" : "fault",
        _ => null,
    };

    /// <summary>One replica's frames across restarts, one per active instant.</summary>
    private sealed class Diary(SimulatedCluster cluster, SimulatedReplica replica)
    {
        private readonly List<FeedFrame> _frames = [];
        private readonly ImmutableArray<Effect>.Builder _effects = ImmutableArray.CreateBuilder<Effect>();
        private readonly HashSet<ReplicaId> _peers = [];
        private FeedRecorder _recorder = new(replica.Id);
        private ReplicaEvent? _happened;
        private ProtocolStatus? _status;
        private double _at;
        private (long Commands, long Blocks, int Evidence) _count;
        private int _refusedBefore;

        public IReadOnlyList<FeedFrame> Frames => _frames;

        private int Refused => replica.Refusals.Values.Sum();

        /// <summary>Begins an event. Effects are added as they run, since a Byzantine behaviour or a crash may change them.</summary>
        public void Open(ReplicaEvent happened)
        {
            Note();
            var now = cluster.Now.TotalMilliseconds;
            if (now > _at || happened is ReplicaEvent.Started)
                Close();
            if (happened is ReplicaEvent.Started)
                Begin(now);
            if (happened is ReplicaEvent.PeerAuthenticated proven)
                _peers.Add(proven.Peer);
            (_at, _happened, _status) = (now, happened, replica.Status);
        }

        public void Add(Effect effect)
        {
            _effects.Add(effect);
            if (effect is Effect.Commit { Blocks: var blocks })
                _count = (_count.Commands + blocks.Sum(block => block.CommandCount), _count.Blocks + blocks.Length, _count.Evidence);
            if (effect is Effect.Report)
                _count.Evidence++;
        }

        /// <summary>Completes the current frame.</summary>
        public void Close()
        {
            Note();
            if (_status is not { } status)
                return;
            _status = null;
            var frame = _recorder.Take(_at, status);
            if (frame.Occurrences.Count == 0)
                return;
            _frames.Add(frame with
            {
                Replica = replica.Node,
                Commands = _count.Commands,
                Blocks = _count.Blocks,
                Refused = Refused - _refusedBefore,
                Evidence = _count.Evidence,
                Peers = _peers.Count,
            });
        }

        private void Note()
        {
            if (_happened is { } happened)
                _recorder.Note(_at, happened, _effects.DrainToImmutable());
            _happened = null;
        }

        private void Begin(double now)
        {
            _recorder = new FeedRecorder(replica.Id);
            _recorder.Begin(now);
            _peers.Clear();
            _count = default;
            _refusedBefore = Refused;
        }
    }
}

/// <summary>Records the send and arrival times of simulated messages.</summary>
internal sealed class MessageLog(SimulatedCluster cluster)
{
    private readonly MessageLabels _labels = new(cluster.Rules);
    private readonly List<ReplayMessage> _messages = [];
    private readonly Dictionary<object, List<int>> _byMessage = new(ReferenceEqualityComparer.Instance);

    /// <summary>All messages in send order.</summary>
    public IReadOnlyList<ReplayMessage> All => [.. _messages.OrderBy(message => message.At)];

    public void Send(Envelope envelope)
    {
        if (!_byMessage.TryGetValue(envelope.Message, out var places))
            _byMessage.Add(envelope.Message, places = []);
        places.Add(_messages.Count);
        _messages.Add(Describe(envelope, cluster.Now.TotalMilliseconds, null));
    }

    public void Hear(Envelope envelope, TimeSpan sent)
    {
        var now = cluster.Now.TotalMilliseconds;
        if (!_byMessage.TryGetValue(envelope.Message, out var places))
            return;
        foreach (var place in places)
        {
            if (_messages[place] is { Heard: null } message && message.From == envelope.FromNode && message.To == envelope.ToNode
                && message.At == sent.TotalMilliseconds)
            {
                _messages[place] = message with { Heard = now };
                return;
            }
        }

        // A duplicate delivery.
        _messages.Add(Describe(envelope, sent.TotalMilliseconds, now));
    }

    private ReplayMessage Describe(Envelope envelope, double sent, double? heard) => new(
        sent,
        heard,
        envelope.FromNode,
        envelope.ToNode,
        MessageLabels.PageKindOf(envelope.Message),
        envelope.Message switch
        {
            Proposal proposal => proposal.Block.View.Number,
            Vote vote => vote.Statement.View.Number,
            Complaint complaint => complaint.Statement.View.Number,
            NextView { TimeoutCertificate: { } certificate } => certificate.View.Number,
            NextView next => next.HighQc.View.Number,
            _ => 0,
        },
        _labels.Of(envelope.Message));
}

/// <summary>The input of <c>Page/replay.js</c>. Times are virtual milliseconds since the start.</summary>
/// <remarks>
/// Lists are chronological, messages by send time. A frame covers one replica at one instant. <paramref name="Command"/> reproduces the
/// run.
/// </remarks>
internal sealed record ReplayTrace(
    string Title,
    string Command,
    double Duration,
    ReplayCluster Cluster,
    IReadOnlyList<FeedFrame> Frames,
    IReadOnlyList<ReplayMessage> Messages,
    IReadOnlyList<ReplayNote> Notes);

/// <summary>The simulated counterpart of <c>/api/v1/cluster</c>.</summary>
/// <remarks>The chain id is hexadecimal. <paramref name="Replicas"/> includes twins; <paramref name="N"/> does not.</remarks>
internal sealed record ReplayCluster(
    string Chain, string Protocol, string Signatures, string Leaders, int N, int F, int Quorum, IReadOnlyList<ReplayMember> Replicas);

/// <summary>A node, numbered from 0. A twin's name ends in a prime.</summary>
internal sealed record ReplayMember(int Id, string Name);

/// <summary>A message from one node to another.</summary>
/// <param name="At">Send time.</param>
/// <param name="Heard">Arrival time; null if lost or the receiver was down.</param>
/// <param name="From">The sender's number.</param>
/// <param name="To">The receiver's number.</param>
/// <param name="Kind">The message's type in camel case, <c>commands</c>, or <c>timeoutCertificate</c>.</param>
/// <param name="View">The message's view, or 0.</param>
/// <param name="Text">The label.</param>
internal sealed record ReplayMessage(double At, double? Heard, int From, int To, string Kind, long View, string Text);

/// <summary>An annotation on the timeline.</summary>
/// <param name="At">The time.</param>
/// <param name="Replica">The affected node; null for global and client events.</param>
/// <param name="Kind"><c>crash</c>, <c>start</c>, <c>client</c>, <c>gst</c>, <c>fault</c> or <c>violation</c>.</param>
/// <param name="Text">The description.</param>
internal sealed record ReplayNote(double At, int? Replica, string Kind, string Text);
