using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Authenticates peers. A peer's messages count only after it signs our nonce with its identity key (<see cref="PeersSnapshot.Accepts"/>).
/// Handles <see cref="Subscribe"/>, <see cref="Hello"/> and <see cref="LinkProof"/>.
/// </summary>
/// <remarks>
/// A <see cref="Hello"/> may be a replay, so it revokes nothing. If it names a new instance (a restart), the peer is challenged again while
/// its old proof stays valid. If both instances keep appearing, two processes share a key (<see cref="DoubleProcess"/>). Nonces and tokens
/// go only to the peer's known address. Work per peer and interval is bounded. Forged challenges do not use that budget, and forgers are
/// disconnected (<see cref="IFrameSource"/>). A proof also names its sender's history (<see cref="PeerLink.IsForeign"/>).
/// </remarks>
internal sealed class PeersActor : UntypedActor, IWithTimers
{
    /// <summary>The first retry interval of unanswered challenges. Large clusters back off from it.</summary>
    public static readonly TimeSpan HelloInterval = TimeSpan.FromMilliseconds(500);

    internal static readonly TimeSpan ReminderInterval = TicksInReminder * HelloInterval;

    /// <summary>Limit of answered challenges, and of checked proofs, per peer and interval.</summary>
    public const int AnswersPerInterval = 8;

    private const int TicksInReminder = 4;

    // The last challenges of a stopped process can arrive after its successor's proof. Only a running process keeps sending them.
    private const int DisputesForEvidence = 3;

    private Setup _setup;
    private readonly SortedDictionary<ReplicaId, Link> _links = [];
    private readonly HashSet<IActorRef> _subscribers = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HostRuntime _runtime = RuntimeSetup.Of(Context.System);
    private long _ticks;
    private int _reminders;

    /// <summary>Created by <see cref="Props"/>.</summary>
    public PeersActor(Setup setup)
    {
        _setup = setup;
        foreach (var peer in setup.Peers)
            _links.Add(peer.Replica, new Link(peer, setup.Resolve(peer), setup.History, _runtime));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ReplicaId Me => _setup.Signer.Replica;

    private ChainId Chain => _setup.Committee.Chain;

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => ActorProps.Of(() => new PeersActor(setup));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, HelloInterval, HelloInterval);
        foreach (var link in _links.Values)
            Challenge(link);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Hello hello:
                OnHello(hello);
                break;
            case LinkProof proof:
                OnProof(proof);
                break;
            case Tick:
                OnTick();
                break;
            case ConnectionEnded ended:
                if (_links.GetValueOrDefault(ended.Peer) is { } link && link.Lose())
                    Publish();
                break;
            case Know known:
                OnKnow(known);
                break;
            case Subscribe subscribe:
                _subscribers.Add(Context.Watch(subscribe.Subscriber));
                subscribe.Subscriber.Tell(new PeersChanged(Snapshot()));
                break;
            case Terminated terminated:
                _subscribers.Remove(terminated.ActorRef);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnKnow(Know known)
    {
        // A new link makes the peer ask for another proof, which names the new history.
        var isNewHistory = known.History != _setup.History;
        _setup = _setup with { Signer = known.Signer, Verify = known.Verify, History = known.History };
        foreach (var gone in _links
            .Where(link => isNewHistory || !known.Peers.Contains(link.Value.Address) || known.Renewed.Contains(link.Key))
            .Select(link => link.Key)
            .ToList())
            _links.Remove(gone);
        foreach (var peer in known.Peers.Where(peer => !_links.ContainsKey(peer.Replica)))
        {
            _links.Add(peer.Replica, new Link(peer, _setup.Resolve(peer), known.History, _runtime));
            Challenge(_links[peer.Replica]);
        }

        Publish();
    }

    private void OnTick()
    {
        var isNews = false;
        foreach (var link in _links.Values)
        {
            link.Renew();
            isNews |= link.Miss();
        }

        // Observers are counted separately, so that they cannot delay the link of a validator.
        foreach (var role in _links.Values.GroupBy(link => link.IsObserver))
        {
            var backoff = Backoff.ForPeers(role.Count(), HelloInterval);
            foreach (var link in role)
            {
                if (!NeedsProof(link))
                    link.EndBackoff();
                else if (link.IsRetryDue(backoff))
                    Challenge(link);
            }
        }

        var toShow = DueForEnds(HelloInterval);
        if (isNews || toShow.Count > 0)
            Publish(toShowHistory: toShow);
        if (++_ticks % TicksInReminder == 0)
            RemindNext();
    }

    private List<ReplicaId> DueForEnds(TimeSpan elapsed) =>
        [.. _links.Where(link => link.Value.AreEndsDue(elapsed)).Select(link => link.Key)];

    // A challenge also reconnects: after a machine pause there may be no other traffic.
    private bool NeedsProof(Link link) => link.Identity is not { IsOutdated: false } || link.IsDisconnected || link.Nonce is not null
        || !_setup.IsConnected(link.Target) || _setup.HasOldKey(link.Address.Replica);

    /// <summary>
    /// Triggers resending this replica's certificates to one peer after another. An idle protocol neither resends nor requests lost
    /// certificates.
    /// </summary>
    private void RemindNext()
    {
        // Observers ask for the certificates themselves, so they do not delay the reminders of validators.
        var links = _links.Values.Where(link => !link.IsObserver).ToList();
        if (links.Count > 0 && links[_reminders++ % links.Count] is { IsAuthenticated: true } link)
            Publish(link.Address.Replica);
    }

    private void OnHello(Hello hello)
    {
        var link = _links.GetValueOrDefault(hello.From);
        if (WhyNot(hello, link) is { } refusal)
        {
            Refuse(refusal, hello.Source);
            return;
        }

        var statement = SignedBytes.LinkProof(Chain, Me, hello.From, hello.Nonce, link!.OwnToken, link.OwnInstance, _setup.History);
        var signature = _setup.Signer.Sign(statement);
        if (signature == Signature.None)
            return;
        var proof = new LinkProof(Me, hello.From, hello.Nonce, link.OwnToken, link.OwnInstance, signature)
        {
            Features = _setup.Features,
            History = _setup.History,
        };
        link.Target.Tell(WireEncoder.Encode(proof), ActorRefs.NoSender);
        if (link.IsAuthenticated && link.Instance != hello.Instance)
            link.Doubt(hello.Instance);
        // A peer that has returned need not wait for the next retry. But if its retries caused ours, two busy peers would never back off.
        if (((!link.IsAuthenticated || link.IsDisconnected) && link.Answered != hello.Nonce) || link.Rival is not null)
            Challenge(link);
        var isFirstAnswer = link.Answered is null;
        link.Answered = hello.Nonce;
        if (isFirstAnswer && link.IsAuthenticated)
            Publish();
    }

    private LinkRefusal? WhyNot(Hello hello, Link? link) =>
        link is null ? LinkRefusal.NotAPeer
        : hello.Version != Hello.CurrentVersion ? LinkRefusal.WrongVersion
        : hello.To != Me ? LinkRefusal.WrongRecipient
        : !_setup.Verify(hello.From, SignedBytes.Hello(Chain, hello.From, Me, hello.Nonce, hello.Instance), hello.Signature)
            ? LinkRefusal.BadSignature
        : !link.MayAnswer() ? LinkRefusal.TooMany
        : null;

    private void Refuse(LinkRefusal refusal, IFrameSource? source)
    {
        _setup.Counters.Count(refusal);
        if (refusal == LinkRefusal.BadSignature)
            source?.Refuse(TransportRefusal.Forged);
    }

    private void OnProof(LinkProof proof)
    {
        var link = _links.GetValueOrDefault(proof.From);
        if (WhyNot(proof, link) is { } refusal)
        {
            Refuse(refusal, proof.Source);
            return;
        }

        // Copy the signature, which would keep its whole frame in memory.
        var identity = new IdentityProof(proof.From, StatementOf(proof), new Signature(proof.Signature.Bytes.ToArray()));
        proof.Source?.Prove(identity);

        var (isNew, rival) = (!link!.IsAuthenticated || link.Instance != proof.Instance, link.Rival);
        link.Prove(proof, identity);
        if (isNew)
            _log.Info("{0} at {1} has proved its identity", Label(link), HostNames.WithPort(link.Address.Host, link.Address.Port));
        if (isNew && link.IsForeign)
            _log.Warning("{0} is in another history: either it or this node has not followed a restore yet", Label(link));
        if (rival is not null && link.Disputes >= DisputesForEvidence
            && _setup.Evidence.Keep(new DoubleProcess(proof.From, proof.Instance, rival.Value)))
            _log.Warning("two processes use the key of {0}: stop one of them; if you know of one only, the key is stolen", Label(link));
        Publish(toShowHistory: DueForEnds(TimeSpan.Zero));
    }

    private static string Label(Link link) => NodeOwners.Of(Context.System).Label(link.Address.Replica);

    private LinkRefusal? WhyNot(LinkProof proof, Link? link) =>
        link is null ? LinkRefusal.NotAPeer
        : proof.To != Me ? LinkRefusal.WrongRecipient
        : !link.Awaits(proof) ? LinkRefusal.UnknownNonce
        : !link.MayCheck() ? LinkRefusal.TooMany
        : _setup.Verify(proof.From, StatementOf(proof), proof.Signature) ? null
        : LinkRefusal.BadSignature;

    private byte[] StatementOf(LinkProof proof) =>
        SignedBytes.LinkProof(Chain, proof.From, Me, proof.Nonce, proof.Token, proof.Instance, proof.History);

    /// <summary>Sends at most one challenge per interval, reusing the nonce until a proof arrives.</summary>
    private void Challenge(Link link)
    {
        var nonce = link.Nonce ??= _runtime.RandomNumber();
        if (!link.MayChallenge())
            return;
        var peer = link.Address.Replica;
        var signature = _setup.Signer.Sign(SignedBytes.Hello(Chain, Me, peer, nonce, link.OwnInstance));
        if (signature == Signature.None)
            return;
        var hello = new Hello(Me, peer, link.OwnInstance, nonce, Hello.CurrentVersion, signature);
        link.Target.Tell(WireEncoder.Encode(hello), ActorRefs.NoSender);
    }

    private void Publish(ReplicaId? nextResend = null, IReadOnlyList<ReplicaId>? toShowHistory = null)
    {
        var changed = new PeersChanged(Snapshot()) { NextResend = nextResend, ToShowHistory = toShowHistory ?? [] };
        _setup.Published(changed.Peers);
        foreach (var subscriber in _subscribers)
            subscriber.Tell(changed);
    }

    private PeersSnapshot Snapshot()
    {
        var observers = _setup.Observers();
        foreach (var link in _links.Values)
            link.Classify(observers);
        return new(_links.Values.Select(link => link.Describe()));
    }

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Committee">The validators.</param>
    /// <param name="Signer">This replica's keys.</param>
    /// <param name="Verify">Verifies an identity signature. Must never throw.</param>
    /// <param name="Peers">All other replicas.</param>
    /// <param name="Resolve">Resolves a peer's entry actor.</param>
    /// <param name="Evidence">Stores evidence of shared keys.</param>
    /// <param name="Counters">Counts rejections.</param>
    public sealed record Setup(
        Committee Committee,
        IReplicaSigner Signer,
        Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> Verify,
        IReadOnlyList<PeerAddress> Peers,
        Func<PeerAddress, IActorRef> Resolve,
        IEvidenceStore Evidence,
        LinkCounters Counters)
    {
        /// <summary>Whether a peer is connected.</summary>
        public Func<IActorRef, bool> IsConnected { get; init; } = _ => true;

        /// <summary>Whether a peer has yet to use its new key; it is challenged until then.</summary>
        internal Func<ReplicaId, bool> HasOldKey { get; init; } = _ => false;

        /// <summary>Gets each snapshot before the subscribers, for readers that are not actors.</summary>
        internal Action<PeersSnapshot> Published { get; init; } = _ => { };

        internal LinkFeatures Features { get; init; }

        /// <summary>The history id of the latest known epoch.</summary>
        internal Digest History { get; init; }

        internal Func<ObserverNodes> Observers { get; init; } = () => ObserverNodes.None;
    }

    /// <summary>Subscribes to <see cref="PeersChanged"/>, starting with the current state.</summary>
    /// <param name="Subscriber">The recipient.</param>
    public sealed record Subscribe(IActorRef Subscriber);

    /// <summary>Replaces the peer set, keeping unchanged links. Renewed peers have new keys.</summary>
    internal sealed record Know(
        IReadOnlyList<PeerAddress> Peers,
        IReadOnlyCollection<ReplicaId> Renewed,
        IReplicaSigner Signer,
        Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> Verify)
    {
        /// <inheritdoc cref="Setup.History"/>
        public Digest History { get; init; }
    }

    /// <summary>Reports a disconnect.</summary>
    internal sealed record ConnectionEnded(ReplicaId Peer);

    private sealed class Tick
    {
        public static readonly Tick Instance = new();
    }
}
