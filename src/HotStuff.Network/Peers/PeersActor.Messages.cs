using System.ComponentModel;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Dependencies and messages.</content>
public sealed partial class PeersActor
{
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

        internal LinkFeatures Features { get; init; }
    }

    /// <summary>Subscribes to <see cref="PeersChanged"/>, starting with the current state.</summary>
    /// <param name="Subscriber">The recipient.</param>
    public sealed record Subscribe(IActorRef Subscriber);

    /// <summary>Replaces the peer set, keeping unchanged links. Renewed peers have new keys.</summary>
    internal sealed record Know(
        IReadOnlyList<PeerAddress> Peers,
        IReadOnlyCollection<ReplicaId> Renewed,
        IReplicaSigner Signer,
        Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> Verify);

    /// <summary>Reports a disconnect.</summary>
    internal sealed record ConnectionEnded(ReplicaId Peer);

    private sealed class Tick
    {
        public static readonly Tick Instance = new();
    }
}

/// <summary>Why a handshake message was rejected.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LinkRefusal
{
    /// <summary>The sender is not another validator.</summary>
    NotAPeer,

    /// <summary>The wire protocol version differs.</summary>
    WrongVersion,

    /// <summary>The rate limit was exceeded.</summary>
    TooMany,

    /// <summary>The message addresses another replica.</summary>
    WrongRecipient,

    /// <summary>The nonce is unknown or expired: a replay.</summary>
    UnknownNonce,

    /// <summary>The signature is invalid.</summary>
    BadSignature,
}

/// <summary>Counts rejected handshake messages. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LinkCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<LinkRefusal>().Length];

    /// <summary>Number of rejections for a reason.</summary>
    public long Refused(LinkRefusal reason) => Interlocked.Read(ref _refused[(int)reason]);

    internal void Count(LinkRefusal reason) => Interlocked.Increment(ref _refused[(int)reason]);
}
