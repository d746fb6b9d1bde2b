using System.Buffers;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Dependencies and messages.</content>
public sealed partial class SnapshotActor
{
    /// <summary>The actor's dependencies.</summary>
    /// <param name="Committee">The validators.</param>
    /// <param name="Signer">This replica's keys.</param>
    /// <param name="Verifier">Combines shares.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Limits">The limits of epoch 0.</param>
    /// <param name="Peers">The peers actor.</param>
    public sealed record Setup(
        Committee Committee, IReplicaSigner Signer, MessageVerifier Verifier, IReplicaStore Store, ProtocolLimits Limits, IActorRef Peers)
    {
        internal Func<Epoch, ProtocolLimits> LimitsIn { get; init; } = _ => Limits;

        internal StateStore.StoredState? Stored { get; init; }

        internal Sync.ServedCheckpoints? Served { get; init; }
    }

    /// <summary>
    /// The next bytes of the snapshot taken after a block; answered with <see cref="PieceTaken"/>. A piece for another block aborts the
    /// current snapshot.
    /// </summary>
    internal sealed record Piece(Block Block, ReadOnlySequence<byte> Contents, bool IsLast);

    /// <summary>Acknowledges a piece. <paramref name="IsOver"/> means that no more are wanted.</summary>
    internal sealed record PieceTaken(BlockId Block, bool IsOver);

    /// <summary>A full snapshot of the state; answered with <see cref="Kept"/> once it is on disk.</summary>
    /// <param name="Block">The last block that the snapshot includes.</param>
    /// <param name="Contents">The snapshot's bytes.</param>
    public sealed record Taken(Block Block, ReadOnlySequence<byte> Contents);

    /// <summary>A snapshot is on the disk.</summary>
    public sealed class Kept
    {
        /// <summary>The singleton.</summary>
        public static readonly Kept Instance = new();

        private Kept()
        {
        }
    }

    /// <summary>A verified share or certificate, which counts against its sender's mailbox capacity.</summary>
    internal sealed record FromPeer(object Verified, TrafficOwner? Owner) : IOwnedTraffic
    {
        public int Bytes => 0;
    }

    private sealed record ResendShare;
}
