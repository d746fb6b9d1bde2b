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
    private static readonly TimeSpan WitnessPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan UsualWait = TimeSpan.FromSeconds(10);

    private readonly Succession _succession = SuccessionOf(self, factory.Known.Chain);
    private readonly HashSet<ReplicaId> _disputing = [];
    private readonly PeerHistories _histories = new();
    private Epoch _current = first.Configuration.Epoch;
    private (Epoch Epoch, TimeSpan First, TimeSpan Last)? _askedWitnesses;

    public MessageVerifier Verifier { get; private set; } = first.Verifier;

    /// <summary>Receives a conflict about an epoch that this replica has left, or that its genesis file settles.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Receives a line about a peer that is in a lost or rehearsed history.</summary>
    public Action<string> Note { get; init; } = _ => { };

    /// <inheritdoc cref="ReplicaChoice.Expected"/>
    public Committee? Expected { get; init; }

    public Func<OwnerNames> Owners { get; init; } = () => OwnerNames.None;

    /// <summary>The end of the replica's epoch, if it is known already.</summary>
    public Verified<EndCertificate>? KnownEnd => factory.Known.Chain.EndOf(_current);

    private ReplicaChoice Choice => new(self, factory.Known.Chain)
    {
        HasVoted = store.LoadRecord()?.LastVote is not null,
        Committed = store.CommittedHeight,
        Expected = Expected,
    };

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
        var answer = other.Message is EpochEnd end && Learn(end, other.Owner?.Peer, peers)
            ? new Inquiry(self, 0) { InEpoch = end.Epoch.Next }
            : _succession.AnswerTo(committee, other.From, other.Message, factory.Runtime.Time.GetElapsedTime(0));
        // A reply about a later epoch may have been lost. Ask again, but skip the epochs already known.
        var latest = factory.Known.Chain.Latest.Epoch;
        if (answer is Inquiry inquiry && inquiry.InEpoch < latest && latest < other.Message.Epoch)
            answer = new Inquiry(self, 0) { InEpoch = latest };
        if (answer is not null)
            Send(peers, other.From, answer);
    }

    /// <summary>Handles an end of the current epoch, and asks for later ones. False if the replica must not follow it.</summary>
    /// <remarks>The message does not prove its sender, so only the owner of its connection is a <paramref name="witness"/>.</remarks>
    public bool OnEnd(EpochEnd end, ReplicaId? witness, PeersSnapshot peers)
    {
        if (Learn(end, witness, peers))
            Send(peers, end.From, new Inquiry(self, 0) { InEpoch = end.Epoch.Next });
        return factory.Known.Chain.History.EndOf(end.Epoch) is { } known
            ? known == end.Handover.End.Statement
            // An end whose next epoch this binary cannot read must still stop the replica.
            : NextEpoch.TryRead(end.Handover.Change) is null && IsConfirmed(end.Handover, peers);
    }

    /// <summary>
    /// Lets a peer and this node find the epoch where their histories part. One of them has ended it with a restore, so each sends the ends
    /// of its own restores, and asks for the peer's ends of those epochs. A node that is merely behind asks for its next end.
    /// </summary>
    public void ShowHistory(ReplicaId peer, PeersSnapshot peers)
    {
        var chain = factory.Known.Chain;
        foreach (var end in chain.UpTo(_current).Since(Epoch.Genesis).Where(end => EpochChange.SalvageOf(end.Change) is not null))
        {
            // The inquiry goes first. Its link token authenticates a new connection, without which the sender of an end is no witness.
            Send(peers, peer, new Inquiry(self, 0) { InEpoch = end.End.Epoch });
            Send(peers, peer, new EpochEnd(self, end));
        }

        Send(peers, peer, new Inquiry(self, 0) { InEpoch = chain.Latest.Epoch });
    }

    /// <summary>Answers a peer that forwards an already completed epoch change.</summary>
    public void OnForwarded(ReplicaEvent.CommandsArrived arrived, PeersSnapshot peers)
    {
        if (arrived.ForwardedBy is { } sender && _succession.AnswerTo(arrived.Batches) is { } answer)
            Send(peers, sender, answer);
    }

    private static Succession SuccessionOf(ReplicaId self, EpochChain chain)
    {
        var succession = new Succession(self);
        foreach (var handover in chain.Since(Epoch.Genesis))
            succession.Note(handover);
        return succession;
    }

    private static void Send(PeersSnapshot peers, ReplicaId to, ConsensusMessage message)
    {
        if (peers.Find(to) is { } link)
            link.Entry.Tell(WireEncoder.Encode(message, link.Own), ActorRefs.NoSender);
    }

    private bool Learn(EpochEnd received, ReplicaId? witness, PeersSnapshot peers)
    {
        var (chain, handover, end) = (factory.Known.Chain, received.Handover, received.Handover.End.Statement);
        var isKnown = chain.History.EndOf(end.Epoch) == end;
        if (isKnown && witness is { } agreeing)
            _histories.NoteAgreed(agreeing, end.Epoch);
        if (isKnown || !chain.IsSigned(handover))
            return false;
        if (witness is { } peer)
            _histories.NoteOther(peer, handover, peers);
        if (chain.HandoverOf(end.Epoch) is { } first)
            OnSecondEnd(first, handover, witness ?? received.From, peers);
        else if (IsConfirmed(handover, peers))
            return Learn(handover);
        else
            AskWitnesses(handover, peers);
        return false;
    }

    private bool IsConfirmed(Handover handover, PeersSnapshot peers) =>
        store.FindCommitted(handover.End.Statement.Height)?.Id == handover.End.Statement.Closing
        || Choice.Follows(handover, _histories.WitnessesOf(handover, peers));

    /// <summary>A validator that has left the epoch responds with the end that it has followed.</summary>
    private void AskWitnesses(Handover handover, PeersSnapshot peers)
    {
        var (epoch, now) = (handover.End.Epoch, factory.Runtime.Time.GetElapsedTime(0));
        var (_, since, last) = _askedWitnesses is { } asked && asked.Epoch == epoch ? asked : (epoch, now, now - WitnessPause);
        if (now - last < WitnessPause)
            return;
        _askedWitnesses = (epoch, since, now);
        var witnesses = _histories.WitnessesOf(handover, peers);
        foreach (var member in Choice.Trusted.SelectMany(committee => committee.Validators).Except(witnesses))
            Send(peers, member, new Inquiry(self, 0) { InEpoch = epoch });
        if (now - since >= UsualWait && last - since < UsualWait)
        {
            Note($"this node stays in epoch {epoch.Number}, because too few validators confirm the end that a peer has sent. "
                + "If the members confirm that the chain has continued, start this node with a recent genesis file");
        }
    }

    /// <summary>Unless a restore explains the two ends, retired keys have signed one, and the node stops rather than choose.</summary>
    private void OnSecondEnd(Handover first, Handover second, ReplicaId peer, PeersSnapshot peers)
    {
        var (chain, epoch) = (factory.Known.Chain, second.End.Epoch);
        if (Choice.StopsFor(second, _histories.WitnessesOf(second, peers)))
            throw new AbandonedStateException(store.CommittedHeight, epoch);
        if (!_disputing.Add(peer))
            return;
        var isRestore = (EpochChange.SalvageOf(first.Change) ?? EpochChange.SalvageOf(second.Change)) is not null;
        var conflict = chain.ConflictWith(second);
        if (!isRestore && epoch >= _current && epoch >= factory.Known.Now.Trusted)
            throw new ConfigurationProblemException($"{conflict}; {Genesis.AskForRecentFile}");
        (isRestore ? Note : Warn)($"{conflict}; this replica follows the first, and {Owners().Label(peer)} has sent the second");
    }

    private bool Learn(Handover handover)
    {
        if (!factory.Known.Follow(handover))
            return false;
        store.Keep(handover);
        _succession.Note(handover);
        if (EpochChange.SalvageOf(handover.Change) is not null)
            refreshPeers();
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
