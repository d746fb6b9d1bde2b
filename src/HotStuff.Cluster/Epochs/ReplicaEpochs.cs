using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Changes epochs on the consensus actor's thread: persists the change, creates the next <see cref="Replica"/> and notifies the other
/// actors. It also answers replicas in other epochs.
/// </summary>
internal sealed class ReplicaEpochs
{
    private readonly EpochFactory _factory;
    private readonly IReplicaStore _store;
    private readonly IReadOnlyList<IActorRef> _informed;
    private readonly Action<PresentEpoch> _begun;
    private readonly Action<EpochConfiguration?> _invited;
    private readonly Succession _succession;
    private readonly ReplicaId _self;
    private Epoch _present;

    /// <remarks><paramref name="begun"/> runs before the informed actors receive a new <see cref="PresentEpoch"/>.</remarks>
    public ReplicaEpochs(
        EpochFactory factory,
        IReplicaStore store,
        ReplicaId self,
        PresentEpoch present,
        IReadOnlyList<IActorRef> informed,
        Action<PresentEpoch> begun,
        Action<EpochConfiguration?> invited)
    {
        _factory = factory;
        _store = store;
        _self = self;
        _present = present.Configuration.Epoch;
        _informed = informed;
        _begun = begun;
        _invited = invited;
        Verifier = present.Verifier;
        _succession = new Succession(self);
        foreach (var handover in factory.Known.Chain.Since(Epoch.Genesis))
            _succession.Note(handover);
    }

    public MessageVerifier Verifier { get; private set; }

    /// <summary>Begins the next epoch durably. This is rare, so it may block on the disk.</summary>
    public (Replica Replica, Effect Executed) Begin(Effect.BeginEpoch begin)
    {
        Learn(begin.Handover);
        var opening = Block.Opening(_factory.Known.Chain.Latest.ChainId, begin.Closing);
        _store.Commit([opening]);
        return (Enter(opening, begin.Certificate.Opening, begin.KnowsItsPast), new Effect.Commit([opening]));
    }

    /// <summary>Enters a later epoch at one of its checkpoints.</summary>
    public (Replica Replica, Effect Executed) GoOnFrom(Block root)
    {
        var end = _factory.Known.Chain.UpTo(root.Epoch).End!;
        _store.Restart(root);
        return (Enter(root, end.Opening, knowsItsPast: false), new Effect.Restart(root));
    }

    public void Invite(Invite invite) => _invited(invite.Next);

    /// <summary>Answers a replica in another epoch, or learns a later epoch from it.</summary>
    public void OnOther(OtherEpoch other, PeersSnapshot peers)
    {
        if (peers.Find(other.From) is not { } link)
            return;
        var committee = _factory.Known.Chain.Find(_present)!.Committee;
        var answer = other.Message is EpochEnd end && Learn(end.Handover)
            ? new Inquiry(_self, 0) { InEpoch = end.Epoch.Next }
            : _succession.AnswerTo(committee, other.From, other.Message, TimeSpan.FromMilliseconds(Environment.TickCount64));
        // A reply about a later epoch may have been lost. Ask again, but skip the epochs already known.
        var latest = _factory.Known.Chain.Latest.Epoch;
        if (answer is Inquiry inquiry && inquiry.InEpoch < latest && latest < other.Message.Epoch)
            answer = new Inquiry(_self, 0) { InEpoch = latest };
        if (answer is not null)
            link.Target.Tell(WireEncoder.Encode(answer, link.Own), ActorRefs.NoSender);
    }

    /// <summary>Records the current epoch's handover and asks for later ones.</summary>
    public void OnEnd(EpochEnd end, PeersSnapshot peers)
    {
        if (Learn(end.Handover) && peers.Find(end.From) is { } link)
            link.Target.Tell(WireEncoder.Encode(new Inquiry(_self, 0) { InEpoch = end.Epoch.Next }, link.Own), ActorRefs.NoSender);
    }

    /// <summary>Answers a peer that forwards an already completed epoch change.</summary>
    public void OnForwarded(ReplicaEvent.CommandsArrived arrived, PeersSnapshot peers)
    {
        if (arrived.ForwardedBy is { } sender && peers.Find(sender) is { } link && _succession.AnswerTo(arrived.Segments) is { } answer)
            link.Target.Tell(WireEncoder.Encode(answer, link.Own), ActorRefs.NoSender);
    }

    private bool Learn(Handover handover)
    {
        if (!_factory.Known.Follow(handover))
            return false;
        _store.Keep(handover);
        _succession.Note(handover);
        return true;
    }

    private Replica Enter(Block last, QuorumCertificate opening, bool knowsItsPast)
    {
        _present = last.Epoch;
        _store.Persist(SafetyRecord.Initial(opening));
        var (present, replica) = _factory.Create(last.Epoch, knowsItsPast, isStart: false);
        Verifier = present.Verifier;
        _begun(present);
        foreach (var actor in _informed)
            actor.Tell(present);
        return replica;
    }
}
