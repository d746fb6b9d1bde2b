using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>
/// An identity-key signature over a batch of results, with the digests before and after the receipt's own
/// (<see cref="StateMachine.SegmentResults.ReceiptsOf"/>).
/// </summary>
internal sealed record ReceiptSignature(
    ReplicaId Replica, ImmutableArray<Digest> Before, ImmutableArray<Digest> After, Signature Signature);
