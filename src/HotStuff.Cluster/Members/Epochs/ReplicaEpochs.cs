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
    Action refreshPeers) : IReplicaEpochs
{
    private static readonly TimeSpan WitnessPause = TimeSpan.FromMilliseconds(200);

    private readonly Succession _succession = SuccessionOf(self, factory.Known.Chain);
    private readonly HashSet<ReplicaId> _disputing = [];
    private readonly EndWitnesses _witnesses = new(self, RestoredStore.LostEpochOf(store.LoadRecord()));
    private readonly Dictionary<ReplicaId, Epoch> _remindedOf = [];
    private Epoch _current = first.Configuration.Epoch;
    private (Epoch Epoch, TimeSpan At)? _askedWitnesses;

    public MessageVerifier Verifier { get; private set; } = first.Verifier;

    /// <summary>Receives a conflict about an epoch that this replica has left, or that its genesis file settles.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Receives a line about a peer that is in a lost or rehearsed history.</summary>
    public Action<string> Note { get; init; } = _ => { };

    /// <inheritdoc cref="NodeEpochs.Certified"/>
    public Func<EpochChain?> Certified { get; init; } = () => null;

    public Func<OwnerNames> Owners { get; init; } = () => OwnerNames.None;

    public Verified<EndCertificate>? KnownEnd => factory.Known.Chain.EndOf(_current);

    public bool MayEnterAt(ReplicaEvent.CheckpointFetched fetched) => fetched.Root.Value.Epoch is var epoch && epoch > _current
        && (factory.Known.Chain.History.EndOf(epoch) is not { } end || end.Closing == fetched.Head);

    public (Replica Replica, Effect Executed) Begin(Effect.BeginEpoch begin)
    {
        Learn(begin.Handover);
        var opening = Block.Opening(factory.Known.Chain.Latest.ChainId, begin.Closing);
        store.Commit([opening]);
        return (Enter(opening, begin.Certificate.Opening, begin.KnowsItsPast), new Effect.Commit([opening]));
    }

    public (Replica Replica, Effect Executed) EnterAtCheckpoint(Block root)
    {
        var end = factory.Known.Chain.UpTo(root.Epoch).End!;
        factory.Runtime.Reached(RarePath.EpochJoinedAtCheckpoint);
        store.Restart(root);
        return (Enter(root, end.Opening, knowsItsPast: false), new Effect.Restart(root));
    }

    public void RefreshPeers() => refreshPeers();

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
            link.Target.Tell(WireEncoder.Encode(answer, link.Own), ActorRefs.NoSender);
    }

    public bool OnEnd(EpochEnd end, ReplicaId? witness, PeersSnapshot peers)
    {
        if (Learn(end, witness, peers))
            Send(peers, end.From, new Inquiry(self, 0) { InEpoch = end.Epoch.Next });
        return factory.Known.Chain.History.EndOf(end.Epoch) is { } known
            ? known == end.Handover.End.Statement
            // An end whose next epoch this binary cannot read must still stop the replica.
            : NextEpoch.TryRead(end.Handover.Change) is null && IsConfirmed(end.Handover);
    }

    public void RemindOfRestores(ReplicaId peer, PeersSnapshot peers)
    {
        var chain = factory.Known.Chain;
        if (chain.Latest.Limits.HistoryId == default || factory.Known.Observers().Contains(self))
            return;
        var restores = chain.All.Where(epoch => epoch.Epoch <= _current && epoch.Salvage is { IsExact: true }).ToList();
        if ((restores.FindLast(one => one.Epoch < _remindedOf.GetValueOrDefault(peer)) ?? restores.LastOrDefault()) is not { } next)
            return;
        _remindedOf[peer] = next.Epoch;
        Send(peers, peer, new EpochEnd(self, chain.HandoverOf(new Epoch(next.Epoch.Number - 1))!));
    }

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

    private static void Send(PeersSnapshot peers, ReplicaId to, ConsensusMessage message)
    {
        if (peers.Find(to) is { } link)
            link.Target.Tell(WireEncoder.Encode(message, link.Own), ActorRefs.NoSender);
    }

    private bool Learn(EpochEnd received, ReplicaId? witness, PeersSnapshot peers)
    {
        var (chain, handover, end) = (factory.Known.Chain, received.Handover, received.Handover.End.Statement);
        if (chain.History.EndOf(end.Epoch) == end || !chain.IsSigned(handover))
            return false;
        if (witness is { } peer)
            _witnesses.Note(peer, end);
        if (chain.HandoverOf(end.Epoch) is { } first)
            OnSecondEnd(first, handover, witness ?? received.From);
        else if (IsConfirmed(handover))
            return Learn(handover);
        else
            AskWitnesses(end, peers);
        return false;
    }

    private bool IsConfirmed(Handover handover) => store.FindCommitted(handover.End.Statement.Height)?.Id == handover.End.Statement.Closing
        || _witnesses.Confirm(factory.Known.Chain.Latest, handover, Certified(), hasVoted: store.LoadRecord()?.LastVote is not null);

    /// <summary>A validator that has left the epoch responds with the end that it has followed.</summary>
    private void AskWitnesses(EndStatement end, PeersSnapshot peers)
    {
        var now = factory.Runtime.Time.GetElapsedTime(0);
        if (_askedWitnesses is var (epoch, at) && epoch == end.Epoch && now - at < WitnessPause)
            return;
        _askedWitnesses = (end.Epoch, now);
        foreach (var member in factory.Known.Chain.Latest.Committee.Members.Where(member => !_witnesses.Has(member, end)))
            Send(peers, member, new Inquiry(self, 0) { InEpoch = end.Epoch });
    }

    /// <summary>Unless a restore explains the two ends, retired keys have signed one, and the node stops rather than choose.</summary>
    private void OnSecondEnd(Handover first, Handover second, ReplicaId peer)
    {
        var (chain, epoch) = (factory.Known.Chain, second.End.Epoch);
        if (_witnesses.Overrule(chain, second))
            throw new AbandonedStateException(store.CommittedHeight, epoch);
        if (!_disputing.Add(peer))
            return;
        var isRestore = (EpochChange.SalvageOf(first.Change) ?? EpochChange.SalvageOf(second.Change)) is not null;
        var conflict = chain.ConflictWith(second);
        if (!isRestore && epoch >= _current && epoch >= factory.Known.Trusted)
            throw new ConfigurationProblemException($"{conflict}; {Genesis.AskForRecentFile}");
        (isRestore ? Note : Warn)($"{conflict}; this replica follows the first, and {Owners().Label(peer)} has sent the second");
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
