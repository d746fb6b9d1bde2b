using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>
/// A client of a chain with unsigned commands. Its Hello opens its only session, replicas sign nothing but results, and queries wait
/// for no height.
/// </summary>
internal sealed class UnsignedSessions : SignedSessions
{
    private static readonly TimeSpan StatusBound = TimeSpan.FromSeconds(2);

    public override TimeSpan MaxIdle => TimeSpan.MaxValue;

    public override bool RunsAtMostOnce => false;

    public override ClientIdentity NewHelloSession(ClientOptions options, ChainHeights heights) => new UnsignedIdentity(options, heights);

    // Random, so that the probe does not take over the client's session.
    public override ClientId? NewProbeId(HostRuntime runtime) => new ClientId((UInt128)runtime.RandomBelow(int.MaxValue) + 1);

    public override ByteString NewNonce(HostRuntime runtime) => ByteString.Empty;

    public override bool IsComplete(Welcome welcome) => true;

    public override bool ExchangesKeys => false;

    public override bool NeedsSignature(FrameType type) => false;

    public override void OnExpired(SessionLifecycle session, Deliveries deliveries)
    {
        // Replicas open an unknown session again.
    }

    public override void OnGap(SessionLifecycle session, OutstandingBatch rejected, Deliveries deliveries) =>
        session.Close(Failures.Gap(rejected.FirstSequence, rejected.Count));

    public override bool Survives(ClientFailure failure) =>
        base.Survives(failure) && failure is not (ClientFailure.SessionExpired or ClientFailure.Rejected);

    public override bool IsAbout(Rejected rejection, OutstandingBatch sent) => true;

    public override BatchResults? ReadResults(ClientId client, BatchResult result) => WireValues.Results(client, result);

    public override (byte[] Statement, Digest[] Digests) StatementOf(
        Committee committee, ReplicaId replica, ClientId client, BatchResults[] batch, ReceiptTree? tree) =>
        (SignedBytes.Reply(committee.Chain, replica, client, BatchResults.DigestOf(batch)), []);

    public override Height QueryHeight(Height wanted) => Height.Genesis;

    public override bool CanReadByQuery(ReadOnlySpan<byte> command) => false;

    /// <summary>The query may have reached only replicas that are behind, so any status in a quorum counts.</summary>
    public override async Task<bool> MayHaveReachedAsync(IHotStuffClient client, long height, CancellationToken cancellation)
    {
        var statuses = await client.StatusAsync(includeDigest: false, StatusBound, cancellation);
        return statuses.Count(status => status is null) <= (statuses.Count - 1) / 3
            ? statuses.Any(status => status?.Executed.Number >= height)
            : throw new HotStuffClientException(ClientFailure.TimedOut, "no quorum reported its status in time");
    }
}
