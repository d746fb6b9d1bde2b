using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>A gateway's rules for the handshake, for requests, and for what it signs. Stateless.</summary>
/// <remarks>The listener has checked that its options have <see cref="ClientListenerOptions.Signatures"/>.</remarks>
internal class SignedClients
{
    // Minimum remaining validity of commands, in blocks. That is at least a few seconds, enough for a leader to order them.
    private const long MinLife = 10_000;

    private static readonly SignedClients Signed = new();
    private static readonly SignedClients Unsigned = new UnsignedClients();

    /// <summary>A client that marks no batches may make a receipt of any reply.</summary>
    public virtual bool NeedsReceiptsIfUnmarked => true;

    public static SignedClients Of(ChainFormat format) => format.HasSignedCommands ? Signed : Unsigned;

    public virtual bool IsComplete(ClientProtocol.Hello hello) => hello.Nonce.Length == ConnectionStatements.NonceSize;

    /// <summary>None, because the client must first prove that it has the session's key.</summary>
    public virtual ClientId? SessionOpenedBy(ClientProtocol.Hello hello) => null;

    /// <summary>Exchanges the nonces, and offers the features that rely on signed answers.</summary>
    public virtual void Negotiate(ClientListenerOptions options, ClientProtocol.Hello hello, Welcome welcome, ClientOutbox outbox)
    {
        outbox.ClientNonce = hello.Nonce;
        if (hello.TakesQueryReplies)
            outbox.BatchAnswers();
        welcome.Nonce = ConnectionStatements.NewNonce(options.Runtime);
        welcome.Height = (ulong)options.Signatures!.Height().Number;
        welcome.ExchangesKeys = true;
        welcome.ServesLatest = options.ReadIndex is not null;
        welcome.PushesChanges = options.Subscribed is not null;
    }

    /// <summary>Handles a connection beyond a session's limit. It has the session's key, so it replaces the oldest.</summary>
    public virtual void AddBeyondLimit(List<ClientConnection> connections, ClientConnection connection)
    {
        connections.RemoveAt(0);
        connections.Add(connection);
    }

    public virtual bool MayRequest(FrameType type) => true;

    public virtual bool ExpiresSoon(ClientListenerOptions options, CommandBatch batch) =>
        batch.ValidUntil.Number - options.Signatures!.Height().Number <= MinLife;

    public virtual bool IsAuthentic(ClientListenerOptions options, CommandBatch batch) =>
        options.Signatures!.Verifier.Verify(new Unverified<CommandBatch>(batch)).Value is not null;

    public virtual Height MinHeightOf(QueryRequest query) => WireValues.Height(query.LeastHeight);

    public virtual bool CanParse(QueryOutcome outcome) => true;

    /// <summary>Names the commands and the height in a rejection, so that its signature fits no other batch.</summary>
    public virtual void Bind(ClientListenerOptions options, Rejected rejection, CommandBatch batch)
    {
        rejection.Height = (ulong)options.Signatures!.Height().Number;
        rejection.Commands = WireValues.ToWire(batch.BodyDigest);
    }

    /// <summary>The frame that carries a message with this replica's signature; null if the signer is unavailable.</summary>
    public virtual (FrameType Type, IMessage Message)? TrySign(
        ClientListenerOptions options, ByteString nonce, FrameType type, IMessage message)
    {
        var signed = ConnectionStatements.Sign(options.Signatures!.Signer, options.Committee.Chain, nonce, type, message);
        return signed.Signature.IsEmpty ? null : (FrameType.Signed, signed);
    }

    /// <summary>What a replica signs for a client's results.</summary>
    public virtual byte[] StatementOf(ChainId chain, Epoch epoch, ReplicaId replica, List<BatchResults> results, ReceiptTree? tree)
    {
        var digest = tree is null ? BatchResults.ReceiptsOf(results) : ReceiptDigests.OfList([tree.Digest]);
        return SignedBytes.Reply(chain, epoch, replica, results[0].Client, digest);
    }
}
