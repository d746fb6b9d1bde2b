using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>The gateway of a chain with unsigned commands. Its clients prove no key, and expect only results to be signed.</summary>
internal sealed class UnsignedClients : SignedClients
{
    public override bool NeedsReceiptsIfUnmarked => false;

    public override bool IsComplete(ClientProtocol.Hello hello) => SessionOpenedBy(hello) is not null;

    public override ClientId? SessionOpenedBy(ClientProtocol.Hello hello) => WireValues.Client(hello.ClientId);

    public override void Negotiate(ClientListenerOptions options, ClientProtocol.Hello hello, Welcome welcome, ClientOutbox outbox)
    {
    }

    public override void AddBeyondLimit(List<ClientConnection> connections, ClientConnection connection)
    {
        // It may be an impostor's, so it displaces no other, and gets only the results of its own commands.
    }

    public override bool MayRequest(FrameType type) => type is not (FrameType.OpenSession or FrameType.Subscribe);

    public override bool ExpiresSoon(ClientListenerOptions options, CommandBatch batch) => false;

    public override bool IsAuthentic(ClientListenerOptions options, CommandBatch batch) => true;

    public override Height MinHeightOf(QueryRequest query) => Height.Genesis;

    public override bool CanParse(QueryOutcome outcome) => outcome == QueryOutcome.Answered;

    public override void Bind(ClientListenerOptions options, Rejected rejection, CommandBatch batch)
    {
    }

    public override (FrameType Type, IMessage Message)? TrySign(
        ClientListenerOptions options, ByteString nonce, FrameType type, IMessage message) => (type, message);

    public override byte[] StatementOf(ChainId chain, Epoch epoch, ReplicaId replica, List<BatchResults> results, ReceiptTree? tree) =>
        SignedBytes.Reply(chain, replica, results[0].Client, BatchResults.DigestOf(results));
}
