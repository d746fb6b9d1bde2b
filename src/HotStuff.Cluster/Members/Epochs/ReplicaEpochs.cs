using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Changes epochs on the consensus actor's thread: persists the change, creates the next <see cref="Replica"/> and notifies the other
/// actors. It also answers replicas in other epochs.
/// </summary>
/// <remarks><paramref name="begun"/> runs before the notified actors receive a new <see cref="CurrentEpoch"/>.</remarks>
internal sealed class ReplicaEpochs(
    EpochFactory factory,
    IReplicaStore store,
    ReplicaId self,
    CurrentEpoch first,
    IReadOnlyList<IActorRef> informed,
    Action<CurrentEpoch> begun,
    Action refreshPeers)
{
    private readonly Succession _succession = SuccessionOf(self, factory.Known.Chain);
    private readonly HashSet<ReplicaId> _disputing = [];
    private Epoch _current = first.Configuration.Epoch;

    public MessageVerifier Verifier { get; private set; } = first.Verifier;

    /// <summary>Receives a conflict about an epoch that this replica has left, or that its genesis file settles.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    public Func<OwnerNames> Owners { get; init; } = () => OwnerNames.None;

    /// <summary>The end of the replica's epoch, if it is known already.</summary>
    public Verified<EndCertificate>? KnownEnd => factory.Known.Chain.EndOf(_current);

    /// <summary>Whether a snapshot is of a later epoch, and was confirmed with all that is known about that epoch's end.</summary>
    public bool MayEnterAt(ReplicaEvent.CheckpointFetched fetched) => fetched.Root.Value.Epoch is var epoch && epoch > _current
        && (factory.Known.Chain.History.EndOf(epoch) is not { } end || end.Closing == fetched.Head);

    /// <summary>Begins the next epoch durably. This is rare, so it may block on the disk.</summary>
    public (Replica Replica, Effect Executed) Begin(Effect.BeginEpoch begin)
    {
        Learn(begin.Handover);
        var opening = Block.Opening(factory.Known.Chain.Latest.ChainId, begin.Closing);
        store.Commit([opening]);
        return (Enter(opening, begin.Certificate.Opening, begin.KnowsItsPast), new Effect.Commit([opening]));
    }

    /// <summary>Enters a later epoch at one of its checkpoints.</summary>
    public (Replica Replica, Effect Executed) EnterAtCheckpoint(Block root)
    {
        var end = factory.Known.Chain.UpTo(root.Epoch).End!;
        factory.Runtime.Reached(RarePath.EpochJoinedAtCheckpoint);
        store.Restart(root);
        return (Enter(root, end.Opening, knowsItsPast: false), new Effect.Restart(root));
    }

    public void RefreshPeers() => refreshPeers();

    /// <summary>Answers a replica in another epoch, or learns a later epoch from it.</summary>
    public void OnOther(OtherEpoch other, PeersSnapshot peers)
    {
        // It takes f+1 peers to show that a later epoch exists, and an observer does not count.
        if (peers.Find(other.From) is not { } link || (link.IsObserver && other.Message.Epoch > _current))
            return;
        var committee = factory.Known.Chain.Find(_current)!.Committee;
        var answer = other.Message is EpochEnd end && Learn(end.Handover, other.From)
            ? new Inquiry(self, 0) { InEpoch = end.Epoch.Next }
            : _succession.AnswerTo(committee, other.From, other.Message, factory.Runtime.Time.GetElapsedTime(0));
        // A reply about a later epoch may have been lost. Ask again, but skip the epochs already known.
        var latest = factory.Known.Chain.Latest.Epoch;
        if (answer is Inquiry inquiry && inquiry.InEpoch < latest && latest < other.Message.Epoch)
            answer = new Inquiry(self, 0) { InEpoch = latest };
        if (answer is not null)
            link.Target.Tell(WireEncoder.Encode(answer, link.Own), ActorRefs.NoSender);
    }

    /// <summary>Records the current epoch's handover and asks for later ones.</summary>
    public void OnEnd(EpochEnd end, PeersSnapshot peers)
    {
        if (Learn(end.Handover, end.From) && peers.Find(end.From) is { } link)
            link.Target.Tell(WireEncoder.Encode(new Inquiry(self, 0) { InEpoch = end.Epoch.Next }, link.Own), ActorRefs.NoSender);
    }

    /// <summary>Answers a peer that forwards an already completed epoch change.</summary>
    public void OnForwarded(ReplicaEvent.CommandsArrived arrived, PeersSnapshot peers)
    {
        if (arrived.ForwardedBy is { } sender && peers.Find(sender) is { } link && _succession.AnswerTo(arrived.Segments) is { } answer)
            link.Target.Tell(WireEncoder.Encode(answer, link.Own), ActorRefs.NoSender);
    }

    private static Succession SuccessionOf(ReplicaId self, EpochChain chain)
    {
        var succession = new Succession(self);
        foreach (var handover in chain.Since(Epoch.Genesis))
            succession.Note(handover);
        return succession;
    }

    /// <summary>Stops the node rather than choose between two histories. Each peer can make it verify one second end.</summary>
    private bool Learn(Handover handover, ReplicaId peer)
    {
        var (chain, epoch) = (factory.Known.Chain, handover.End.Epoch);
        if (chain.History.EndOf(epoch) is not { } known || known == handover.End.Statement)
            return Learn(handover);
        if (!_disputing.Add(peer) || chain.ConflictWith(handover) is not { } conflict)
            return false;
        if (epoch >= _current && epoch >= factory.Known.Trusted)
            throw new ConfigurationProblemException($"{conflict}; {Genesis.AskForRecentFile}");
        Warn($"{conflict}; this replica follows the first, and {Owners().Label(peer)} has sent the second");
        return false;
    }

    private bool Learn(Handover handover)
    {
        if (!factory.Known.Follow(handover))
            return false;
        store.Keep(handover);
        _succession.Note(handover);
        return true;
    }

    private Replica Enter(Block last, QuorumCertificate opening, bool knowsItsPast)
    {
        _current = last.Epoch;
        store.Persist(SafetyRecord.Initial(opening));
        var (current, replica) = factory.Create(last.Epoch, knowsItsPast, isStart: false);
        Verifier = current.Verifier;
        begun(current);
        foreach (var actor in informed)
            actor.Tell(current);
        return replica;
    }
}
