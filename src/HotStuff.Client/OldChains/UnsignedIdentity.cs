using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>A session of a chain with unsigned commands. It is only a number, and belongs to every history.</summary>
internal sealed class UnsignedIdentity(ClientOptions options, ChainHeights heights) : ClientIdentity(options, heights)
{
    public override ClientId Client { get; } = options.ClientId ?? new ClientId(options.Runtime.RandomNumber());

    public override int SegmentOverhead => CommandSegment.HeaderSize;

    // The Hello has opened it.
    public override bool TryOpen(ReplicaId replica, Welcome welcome, FrameSender sender) => true;

    public override PendingSegment Seal(Memory<byte> encoded, long firstSequence, int count, bool wantsReceipts, long now)
    {
        CommandSegment.WriteHeader(encoded.Span, Client, firstSequence, count, encoded.Length - CommandSegment.HeaderSize);
        return new PendingSegment(firstSequence, count, Message(encoded), now);
    }

    public override void Refresh(PendingSegment segment, Height stated = default)
    {
        // Unsigned batches never expire.
    }
}
