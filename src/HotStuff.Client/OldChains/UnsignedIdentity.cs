using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A session of a chain with unsigned commands. It is only a number, and belongs to every history.</summary>
internal sealed class UnsignedIdentity(ClientOptions options, ChainHeights heights) : ClientIdentity(options, heights)
{
    public override ClientId Client { get; } = options.ClientId ?? new ClientId(options.Runtime.RandomNumber());

    public override int BatchOverhead => CommandBatch.HeaderSize;

    // The Hello has opened it.
    public override bool TryOpen(ReplicaId replica, Welcome welcome, FrameSender sender) => true;

    public override OutstandingBatch Seal(Memory<byte> encoded, long firstSequence, int count, BatchMarks marks, long now)
    {
        CommandBatch.WriteHeader(encoded.Span, Client, firstSequence, count, encoded.Length - CommandBatch.HeaderSize);
        return new OutstandingBatch(firstSequence, count, Message(encoded), now);
    }

    public override void Refresh(OutstandingBatch batch, Height stated = default)
    {
        // Unsigned batches never expire.
    }
}
