using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>One node of an <see cref="ActorCluster"/>. It reports the steps of the consensus actor as events.</summary>
internal sealed class ScriptedReplica
{
    private readonly bool _isTyped;
    private readonly Action<ProtocolEvent> _publish;

    // A retry can put a command into a second block, and a replica that has lost its disk commits its blocks again.
    private readonly HashSet<(ClientId Client, long Sequence)> _committed = [];
    private readonly HashSet<EvidenceFound> _found = [];
    private Replica? _protocol;
    private Action? _restart;

    public ScriptedReplica(NodeWorld world, SimulatedNode node, bool isTyped, Action<ProtocolEvent> publish)
    {
        (Node, _isTyped, _publish) = (node, isTyped, publish);
        Liar = new ScriptedLiar(world, node);
        node.Accusing = evidence =>
        {
            var found = new EvidenceFound { Replica = Index, View = evidence.View.Number, Culprit = evidence.Culprit.Index };
            if (!node.IsByzantine && _found.Add(found))
                publish(found);
        };
        node.Observe = replica =>
        {
            _protocol = replica;
            return (happened, effects) => Liar.Rewrite(replica, happened, Observe(happened, effects));
        };
    }

    public SimulatedNode Node { get; }

    public ScriptedLiar Liar { get; }

    public int Index => Node.Id.Index;

    public bool IsKilled => _restart is not null;

    /// <summary>Null while the replica is down or starting.</summary>
    public ProtocolStatus? Status => _protocol?.Status;

    public void Kill() => (_restart, _protocol) = (_restart ?? Node.ShutDown(losesPower: false), null);

    public void Restart()
    {
        Kill();
        _restart!();
        _restart = null;
    }

    public override string ToString() => Status is { } status
        ? $"{Node.Id} is in view {status.View.Number} at height {status.Committed.Number}"
        : $"{Node.Id} is down";

    private ImmutableArray<Effect> Observe(ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (Received(happened) is { } received)
            _publish(received);
        foreach (var effect in effects)
        {
            if (effect is Effect.EnteredView(var view, var leader, var reason))
            {
                var afterTimeout = reason == EntryReason.TimeoutCertificate;
                _publish(new ViewEntered { Replica = Index, View = view.Number, Leader = leader.Index, AfterTimeout = afterTimeout });
            }

            foreach (var block in (effect as Effect.Commit)?.Blocks ?? [])
                PublishCommands(block);
        }

        return effects;
    }

    private ProtocolEvent? Received(ReplicaEvent happened) => happened switch
    {
        ReplicaEvent.ProposalReceived { Proposal.Value: var proposal } =>
            new ProposalReceived { Replica = Index, View = proposal.Block.View.Number, From = proposal.From.Index },
        ReplicaEvent.VoteReceived { Vote.Value: var vote } =>
            new VoteReceived { Replica = Index, View = vote.Statement.View.Number, From = vote.From.Index },
        ReplicaEvent.ComplaintReceived { Complaint.Value: var complaint } =>
            new ComplaintReceived { Replica = Index, View = complaint.Statement.View.Number, From = complaint.From.Index },
        _ => null,
    };

    private void PublishCommands(Block block)
    {
        foreach (var batch in block.Batches.Where(batch => !EpochChange.IsChange(batch)))
        {
            for (var commands = batch.GetEnumerator(); commands.MoveNext();)
            {
                var command = commands.Current;
                // A typed service also orders the ticks that run its timers, and some queries.
                if (_isTyped && command.Span is [(byte)RequestKind.Tick or (byte)RequestKind.Query, ..])
                    continue;
                // Each session begins by presenting its grant.
                if (RightsCommand.KeyClaimedBy(command.Span) is not null)
                    continue;
                if (!_committed.Add((batch.Client, commands.Sequence)))
                    continue;
                _publish(new CommandCommitted
                {
                    Replica = Index,
                    View = block.View.Number,
                    Height = block.Height.Number,
                    Command = command,
                });
            }
        }
    }
}
