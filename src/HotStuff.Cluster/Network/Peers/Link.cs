using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>Handshake state and rate limits of one peer, for as long as this node follows <paramref name="ownHistory"/>.</summary>
internal sealed class Link(PeerAddress address, IActorRef target, Digest ownHistory, HostRuntime runtime)
{
    private static readonly Backoff EndsBackoff = new(PeersActor.HelloInterval, TimeSpan.FromSeconds(16));

    private int _answers = PeersActor.AnswersPerInterval;
    private int _checks = PeersActor.AnswersPerInterval;
    private ObserverNodes? _among;
    private int _missed;
    private bool _wasChallenged;
    private TimeSpan _retryPause = PeersActor.HelloInterval;
    private TimeSpan _untilRetry;
    private UInt128? _nonceBeforeRival;
    private TimeSpan _endsPause;
    private TimeSpan _untilEnds;

    public PeerAddress Address { get; } = address;

    public IActorRef Target { get; } = target;

    public UInt128 OwnToken { get; } = runtime.RandomNumber();

    /// <summary>Our instance number. A recreated link has a new number and token, so the peer repeats the handshake.</summary>
    public UInt128 OwnInstance { get; } = runtime.RandomNumber();

    public UInt128? Nonce { get; set; }

    /// <summary>The nonce of the peer's challenge that was answered last.</summary>
    public UInt128? Answered { get; set; }

    /// <summary>The signature of the latest handshake.</summary>
    public IdentityProof? Identity { get; private set; }

    public bool IsAuthenticated => Identity is not null;

    /// <summary>
    /// Whether the peer has disconnected since its last handshake proof, or has never sent one and more than an interval has passed.
    /// </summary>
    public bool IsDisconnected { get; private set; }

    /// <inheritdoc cref="PeerLink.IsForeign"/>
    public bool IsForeign { get; private set; }

    public bool IsObserver => _among is not null;

    public UInt128 Expected { get; private set; }

    public UInt128 Instance { get; private set; }

    /// <summary>Another instance that has used the peer's key since the last proof.</summary>
    public UInt128? Rival { get; private set; }

    /// <summary>How often <see cref="Instance"/> has answered a challenge that a <see cref="Rival"/> caused.</summary>
    public int Disputes { get; private set; }

    private LinkFeatures Features { get; set; }

    public bool MayAnswer() => _answers > 0 && _answers-- > 0;

    public bool MayCheck() => _checks > 0 && _checks-- > 0;

    /// <summary>Allows one challenge per interval. A second one is put off until the next interval.</summary>
    public bool MayChallenge()
    {
        if (!_wasChallenged)
            return _wasChallenged = true;
        _untilRetry = TimeSpan.Zero;
        return false;
    }

    /// <summary>Counts an interval in which a proof is needed. True if the challenge is to be repeated now.</summary>
    public bool IsRetryDue(Backoff backoff)
    {
        _untilRetry -= PeersActor.HelloInterval;
        if (_untilRetry > TimeSpan.Zero)
            return false;
        _untilRetry = _retryPause = backoff.After(_retryPause);
        (Target as PeerRef)?.IsBackingOff = _retryPause > backoff.First;
        return true;
    }

    /// <summary>Counts the time since the last call. True if the ends that show this node's history are to be sent now.</summary>
    public bool AreEndsDue(TimeSpan elapsed)
    {
        if (!IsForeign || IsDisconnected || (_untilEnds -= elapsed) > TimeSpan.Zero)
            return false;
        _untilEnds = _endsPause = EndsBackoff.After(_endsPause);
        return true;
    }

    public void EndBackoff()
    {
        (_retryPause, _untilRetry) = (PeersActor.HelloInterval, TimeSpan.Zero);
        (Target as PeerRef)?.IsBackingOff = false;
    }

    public void Renew()
    {
        // Each answer needs a signature, which competes with votes at a signer process. So observers divide one peer's answers.
        _answers = Math.Max(1, PeersActor.AnswersPerInterval / (_among?.Parts ?? 1));
        _checks = PeersActor.AnswersPerInterval;
        _wasChallenged = false;
    }

    /// <summary>A restarted peer may answer the challenge that was open before it named its instance. It then starts to send.</summary>
    public bool Awaits(LinkProof proof) => proof.Nonce == Nonce || (proof.Instance == Rival && proof.Nonce == _nonceBeforeRival);

    public void Prove(LinkProof proof, IdentityProof identity)
    {
        if (IsDisconnected || Instance != proof.Instance)
            _untilEnds = _endsPause = TimeSpan.Zero;
        // A new process that has sent no challenge has no proof of ours.
        if (IsAuthenticated && Instance != proof.Instance && Rival is null)
            Answered = null;
        Disputes = Instance != proof.Instance ? 0 : Rival is null ? Disputes : Disputes + 1;
        (Identity, IsDisconnected, Expected, Instance, Nonce, Rival) = (identity, false, proof.Token, proof.Instance, null, null);
        (Features, IsForeign) = (proof.Features, proof.History != ownHistory);
    }

    /// <summary>
    /// Records a disconnect, after which the peer is challenged again. True if the peer was considered connected until now.
    /// </summary>
    public bool Lose()
    {
        // The peer may reconnect with another binary, or other settings.
        Features = LinkFeatures.None;
        return IsAuthenticated && !IsDisconnected && (IsDisconnected = true);
    }

    /// <summary>Counts an interval without a proof. True if this marks the peer as disconnected.</summary>
    public bool Miss() => !IsAuthenticated && !IsDisconnected && ++_missed > 1 && (IsDisconnected = true);

    /// <summary>Applies the peer's role. A promoted observer keeps its link, so that its first votes need no new handshake.</summary>
    public void Classify(ObserverNodes observers)
    {
        _among = observers.Contains(Address.Replica) ? observers : null;
        (Target as PeerRef)?.Among = _among;
    }

    public PeerLink Describe() => new(Address, Target, IsAuthenticated, Expected, OwnToken)
    {
        IsDisconnected = IsDisconnected,
        HasOurProof = Answered is not null,
        Identity = Identity,
        Features = Features,
        IsObserver = IsObserver,
        IsForeign = IsForeign,
    };

    /// <summary>Notes a rival instance and replaces the nonce: only a fresh challenge shows that the earlier instance is alive.</summary>
    public void Doubt(UInt128 rival)
    {
        if (Rival is null)
            (_nonceBeforeRival, Nonce) = (Nonce, null);
        Rival = rival;
    }
}
