using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>A client's rules for the handshake, the end of a session, replies and reads. Stateless.</summary>
internal class SignedSessions
{
    private static readonly SignedSessions Signed = new();
    private static readonly SignedSessions Unsigned = new UnsignedSessions();

    /// <summary>By default replicas keep the 10,000 most recent sessions, so 10 s is safe at 1,000 new sessions per second.</summary>
    public virtual TimeSpan MaxIdle => TimeSpan.FromSeconds(10);

    /// <summary>Whether a submission runs at most once, however late a copy of it arrives.</summary>
    public virtual bool RunsAtMostOnce => true;

    /// <summary>An unknown chain gets the rules that assume less.</summary>
    public static SignedSessions Of(ProtocolLimits? limits) => limits is { Format.HasSignedCommands: true } ? Signed : Unsigned;

    /// <summary>The session that a Hello opens; null, because a session's id needs the heights from the replicas' Welcomes.</summary>
    public virtual ClientIdentity? NewHelloSession(ClientOptions options, ChainHeights heights) => null;

    /// <summary>The id in the Hello of a connection that needs no session.</summary>
    public virtual ClientId? NewProbeId(HostRuntime runtime) => null;

    public virtual ByteString NewNonce(HostRuntime runtime) => ConnectionStatements.NewNonce(runtime);

    public virtual bool IsComplete(Welcome welcome) => welcome.Nonce.Length == ConnectionStatements.NonceSize;

    public virtual bool ExchangesKeys => true;

    /// <summary>
    /// Results, pushes, epochs and addresses are exempt, since they have their own proofs. Heartbeats only cause delay, and a rejected
    /// connection has the same effect as a failed one.
    /// </summary>
    public virtual bool NeedsSignature(FrameType type) => type is not (FrameType.Replies or FrameType.Push or FrameType.EpochBegan
        or FrameType.Handovers or FrameType.AddressNotices or FrameType.Heartbeat or FrameType.Refused);

    /// <summary>Continues after the replicas have evicted or lost the session.</summary>
    public virtual void OnExpired(SessionLifecycle session, Deliveries deliveries) => session.Renew(deliveries);

    /// <summary>Continues after a rejected batch has left a gap in the sequence numbers.</summary>
    public virtual void OnGap(SessionLifecycle session, OutstandingBatch rejected, Deliveries deliveries) => session.Renew(deliveries);

    /// <summary>Whether a client is still usable after a failure.</summary>
    public virtual bool Survives(ClientFailure failure) => failure != ClientFailure.Closed;

    public virtual bool IsAbout(Rejected rejection, OutstandingBatch sent) => WireValues.Digest(rejection.Commands) == sent.Commands;

    public virtual BatchResults? ReadResults(ClientId client, BatchResult result) => WireValues.SignedResults(client, result);

    /// <summary>What a replica signs for some results, and the digests that a receipt needs to rebuild it.</summary>
    public virtual (byte[] Statement, Digest[] Digests) StatementOf(
        Committee committee, ReplicaId replica, ClientId client, BatchResults[] batch, ReceiptTree? tree)
    {
        Digest[] digests = tree is null ? Array.ConvertAll(batch, results => results.ToReceipt()) : [tree.Digest];
        return (SignedBytes.Reply(committee.Chain, committee.Epoch, replica, client, ReceiptDigests.OfList(digests)), digests);
    }

    /// <summary>The minimum height that a query can demand.</summary>
    public virtual Height QueryHeight(Height wanted) => wanted;

    /// <summary>Whether a query after an empty command can replace this read of the key-value store.</summary>
    public virtual bool CanReadByQuery(ReadOnlySpan<byte> command) =>
        command is [(byte)KeyValueOperation.Get or (byte)KeyValueOperation.Scan, ..];

    /// <summary>
    /// Whether the chain may have a height although a query after a new command has reported a lower one. No replica's status counts, or
    /// one liar could hide a restore.
    /// </summary>
    public virtual Task<bool> MayHaveReachedAsync(IHotStuffClient client, long height, CancellationToken cancellation) =>
        Task.FromResult(false);
}
