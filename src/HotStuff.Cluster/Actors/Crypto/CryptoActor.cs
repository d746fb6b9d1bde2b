using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Entry actor for peer messages. It decodes frames, drops unauthenticated messages, and verifies signatures and certificates. Queued
/// frames are verified in parallel. It also combines shares for the consensus actor.
/// </summary>
internal sealed class CryptoActor : UntypedActor
{
    private const int ParallelFrom = 4;

    // Limits of one verification round: newly arrived frames wait for the whole round, whichever peer filled it.
    private const int MaxBatchFrames = 16;
    private const int MaxBatchBytesPerPeer = 64 * 1024;

    private readonly IActorRef _self = Context.Self;
    private readonly HostRuntime _runtime = RuntimeSetup.Of(Context.System);
    private CryptoSetup _setup;
    private readonly List<InboundFrame> _waiting = [];
    private PeersSnapshot _peers = PeersSnapshot.Empty;
    private Step _certified;
    private bool _isCheckScheduled;
    private readonly ConsensusMailbox.Queue? _mailbox = ConsensusMailbox.Queue.Of(Context);

    // The first leader of an epoch may propose before this replica has entered that epoch. Without that block, the view would time out.
    // Only one proposal is kept per sender, because these proposals cannot be verified yet.
    private readonly Dictionary<TrafficOwner, OtherEpoch> _early = [];
    private IActorRef _consensus = ActorRefs.Nobody;

    private CryptoActor(CryptoSetup setup) => _setup = setup;

    internal static Props Props(CryptoSetup setup) => ActorProps.Of(() => new CryptoActor(setup));

    protected override void PreStart() => _setup.Peers.Tell(new PeersActor.Subscribe(Self));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InboundFrame frame:
                Collect(frame);
                break;
            case CheckWaiting:
                _isCheckScheduled = false;
                Check();
                break;
            case Effect.CombineVotes or Effect.CombineComplaints or Effect.CombineEnds:
                var combined = _setup.Verifier.Combine((Effect)message);
                if (combined is ReplicaEvent.CertificateFormed formed)
                    NoteCertified(formed.Certificate.Value.Step);
                Sender.Tell(combined);
                break;
            case VerifyAssembled assembled:
                Check(assembled);
                break;
            case Interrupted interrupted:
                Resume(interrupted);
                break;
            case StepCertified certified:
                NoteCertified(certified.Step);
                break;
            case CurrentEpoch current:
                _setup = _setup with { Verifier = current.Verifier, Epoch = current.Configuration.Epoch };
                _certified = default;
                foreach (var early in _early.Values.Where(early => early.Message.Epoch == _setup.Epoch))
                    Deliver(Checked(early.Message, early));
                _early.Clear();
                break;
            case PeersChanged changed:
                // A peer that has just connected needs time to send something.
                foreach (var peer in (changed with { NextResend = null }).ToCatchUp(_peers))
                    _setup.Counters.Peers.Heard(peer, changed.Peers.Links.Count(), _setup.Time);
                _peers = changed.Peers;
                break;
            case ConsensusReady ready:
                _consensus = ready.Consensus;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void NoteCertified(Step step) => _certified = step > _certified ? step : _certified;

    private void Collect(InboundFrame frame)
    {
        var peer = frame.Source?.Peer;
        var bytesOfPeer = 0;
        foreach (var waiting in _waiting)
            bytesOfPeer += waiting.Source?.Peer == peer ? waiting.Size : 0;
        if (_waiting.Count == MaxBatchFrames || bytesOfPeer >= MaxBatchBytesPerPeer)
            Check();
        _waiting.Add(frame);
        if (MayBeInterrupted(frame))
        {
            // Verify this frame now. If it is interrupted, its rest must be back in the mailbox before the peer's next frame leaves the
            // mailbox, or that frame would overtake it.
            Check();
        }
        else if (!_isCheckScheduled)
        {
            _isCheckScheduled = true;
            Self.Tell(CheckWaiting.Instance);
        }
    }

    private static bool MayBeInterrupted(InboundFrame frame) => frame.Size > BatchVerification.MaxBytesOfOneSlice
        && frame.Manifest is Manifests.Proposal or Manifests.ForwardedProposal or Manifests.Forward;

    private void Check(VerifyAssembled assembled)
    {
        var start = _setup.Time.GetTimestamp();
        var proposal = _setup.Decoder.Decode(assembled.Proposal);
        Deliver(proposal is null ? Outcome.Refused(Refusal.BadPayload) : Checked(proposal, assembled));
        _mailbox?.Charge(assembled.Owner!.Value, _setup.Time.GetElapsedTime(start));
    }

    private void Resume(Interrupted interrupted)
    {
        // Verify the waiting frames first, because the mailbox has served them ahead of the interrupted message.
        Check();
        var start = _setup.Time.GetTimestamp();
        Deliver(interrupted.NextSlice());
        _mailbox?.Charge(interrupted.Owner ?? default, _setup.Time.GetElapsedTime(start));
    }

    private void Check()
    {
        if (_waiting.Count < ParallelFrom || _runtime.Cores == 1)
        {
            foreach (var frame in _waiting)
                Deliver(Charged(frame));
        }
        else
        {
            var outcomes = new Outcome[_waiting.Count];
            _runtime.ForEach(outcomes.Length, i => outcomes[i] = Charged(_waiting[i]));
            foreach (var outcome in outcomes)
                Deliver(outcome);
        }

        _waiting.Clear();
    }

    private Outcome Charged(InboundFrame frame)
    {
        var start = _setup.Time.GetTimestamp();
        var outcome = Checked(frame);
        _mailbox?.Charge(TrafficOwner.Of(frame.Source), _setup.Time.GetElapsedTime(start));
        return outcome;
    }

    /// <summary>Decodes and verifies one frame. Calls run in parallel and must not change the actor's state.</summary>
    private Outcome Checked(InboundFrame frame)
    {
        if (_setup.Decoder.Decode(frame, out var refusal) is not { } message)
        {
            frame.Source?.Refuse(TransportRefusal.Undecodable);
            return Outcome.Refused(refusal);
        }

        if (message is Hello hello)
            return new Outcome(_setup.Peers, hello with { Source = frame.Source });
        if (message is LinkProof proof)
            return new Outcome(_setup.Peers, proof with { Source = frame.Source });
        if (!_peers.Accepts(message))
        {
            _setup.Counters.Unproven();
            return default;
        }

        if (message.LinkToken is not null && frame.Source is { Peer: null } && _peers.Find(message.From)!.Identity is { } identity)
            frame.Source.Prove(identity);
        // The gate has applied this rule only if the connection was already authenticated.
        if (_peers.Find(message.From)!.IsObserver && !ObserverNodeGate.Allows(frame.Manifest, frame.Size))
            return default;
        var outcome = Checked(message, frame);
        // Some messages name a sender without proof, so the connection decides.
        if (message is ProtocolMessage protocol && protocol.Message.Epoch == _setup.Epoch && outcome.Refusal is null
            && (frame.Source is null || frame.Source.Peer == message.From))
        {
            _setup.Counters.Peers.Heard(message.From, _peers.Links.Count(), _setup.Time);
        }

        if (outcome.Refusal is Refusal.BadSignature)
            frame.Source?.Refuse(TransportRefusal.Forged);
        return outcome;
    }

    private Outcome Checked(PeerMessage message, IOwnedTraffic frame) => message switch
    {
        ProtocolMessage protocol => Checked(protocol.Message, frame),
        InboundCheckpointShare share => ForSnapshots(_setup.Verifier.Verify(share.Message), share.From),
#pragma warning disable RS0030 // The snapshot actor asks the history, because the epoch may end while the message waits.
        CheckpointNotice notice => ForSnapshots(_setup.Verifier.Verify(notice.Certificate), notice.From),
#pragma warning restore RS0030
        Forward forward => forward.Batches.Where(batch => IsPaidFor(batch, forward.From)).ToList() is { Count: > 0 } paid
            ? Checked(new BatchVerification(_setup.Verifier, paid), forward.From, frame)
            : default,
        DisseminationFrame { Message: LaneBatch batch } when !IsPaidFor(batch.Batch, message.From) => default,
        DisseminationFrame { Message: LaneBatch batch }
            when _setup.Verifier.Verify(new Unverified<CommandBatch>(batch.Batch)).Reason is { } refusal => Outcome.Refused(refusal),
        DisseminationFrame dissemination =>
            ForConsensus(new ReplicaEvent.DisseminationReceived(dissemination.From, dissemination.Message), frame),
        ChecksumFrame => new Outcome(_setup.Checksums, message),
        _ => new Outcome(_setup.Sync, message),
    };

    private bool IsPaidFor(CommandBatch batch, ReplicaId peer)
    {
        if (EpochChange.IsChange(batch) || _setup.Accounts.TryAccept(peer, batch.Key, Price.Of(batch)))
            return true;
        _setup.Counters.Refused(Refusal.OverBound);
        return false;
    }

    private Outcome Checked(ConsensusMessage message, IOwnedTraffic cause)
    {
        if (message.Epoch != _setup.Epoch)
            return new Outcome(_consensus, new OtherEpoch(message.From, message, cause.Owner, cause.Bytes));
        // n-f votes form the certificate; verifying later ones would be wasted work.
        if (message is Vote late && late.Statement.Step <= _certified)
            return default;
        if (message is Proposal proposal)
            return Checked(_setup.Verifier.Begin(proposal), cause);
        if (message is ForwardedProposal forwarded)
            return Checked(_setup.Verifier.Begin(forwarded), cause);
        return _setup.Verifier.Open(message, out var refusal) is { } happened ? ForConsensus(happened, cause) : Outcome.Refused(refusal);
    }

    private Outcome Checked(ProposalVerification proposal, IOwnedTraffic cause)
    {
        proposal.VerifySlice(_runtime);
        if (!proposal.IsComplete)
            return Interrupt(cause, () => Checked(proposal, cause));
        var (happened, refusal) = MessageVerifier.Opened(proposal);
        return happened is null ? Outcome.Refused(refusal) : ForConsensus(happened, cause);
    }

    private Outcome Checked(BatchVerification forwarded, ReplicaId from, IOwnedTraffic cause)
    {
        forwarded.VerifySlice(_runtime);
        if (!forwarded.IsComplete)
            return Interrupt(cause, () => Checked(forwarded, from, cause));
        foreach (var refusal in forwarded.Refusals)
            _setup.Counters.Refused(refusal);
        var arrived = new ReplicaEvent.CommandsArrived(forwarded.Authentic, IsForwarded: true) { ForwardedBy = from };
        return new Outcome(_consensus, new ClientEvent(arrived) { Owner = cause.Owner });
    }

    private Outcome Interrupt(IOwnedTraffic cause, Func<Outcome> nextSlice) =>
        new(_self, new Interrupted(cause.Owner, cause.Bytes, nextSlice));

    private Outcome ForConsensus(ReplicaEvent happened, IOwnedTraffic cause) =>
        new(_consensus, new PeerEvent(happened) { Owner = cause.Owner ?? default, Bytes = cause.Bytes });

    private Outcome ForSnapshots<T>(Verification<T> verification, ReplicaId from)
        where T : class =>
        verification.Value is { } verified
            ? new Outcome(_setup.Snapshots, new CheckpointFromPeer(verified, new TrafficOwner(from)))
            : Outcome.Refused(verification.Reason ?? Refusal.Malformed);

    private void Deliver(Outcome outcome)
    {
        if (outcome.Message is OtherEpoch { Message: Proposal proposal } other && proposal.Epoch == _setup.Epoch.Next)
            _early[new TrafficOwner(other.Owner?.Peer)] = other;
        if (outcome.Refusal is { } refusal)
            _setup.Counters.Refused(refusal);
        else if (outcome.Message is not null)
            outcome.To!.Tell(outcome.Message);
    }

    private readonly record struct Outcome(IActorRef? To, object? Message, Refusal? Refusal = null)
    {
        public static Outcome Refused(Refusal reason) => new(null, null, reason);
    }

    /// <summary>A message with more client signatures than one slice. The mailbox decides when its verification continues.</summary>
    private sealed record Interrupted(TrafficOwner? Owner, int Bytes, Func<Outcome> NextSlice) : IInterruptedTraffic;

    private sealed class CheckWaiting
    {
        public static readonly CheckWaiting Instance = new();
    }
}
