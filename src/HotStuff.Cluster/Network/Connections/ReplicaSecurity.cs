using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Actor.Setup;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Network;

/// <summary>Result of securing a connection.</summary>
/// <param name="Stream">Null if rejected.</param>
/// <param name="Proof">The signature in the peer's certificate, if it is valid.</param>
/// <param name="Refusal">The reason to count.</param>
/// <param name="Problem">Log text to follow the remote address.</param>
internal readonly record struct SecuredConnection(
    Stream? Stream, IdentityProof? Proof = null, TransportRefusal Refusal = default, string? Problem = null)
{
    /// <summary>Whether the remote key is unknown, perhaps from a later epoch. Such a connection gets no commands.</summary>
    public bool IsStranger { get; init; }
}

/// <summary>
/// TLS for replicas and the management cluster. Identity keys sign the certificates, so a forged connection ends before its data is read.
/// </summary>
/// <remarks>
/// Between replicas only the connecting side sends, so it decides on encryption. In the management cluster both sides send and must prove
/// membership (<see cref="AdmitsMembersOnly"/>). A null <paramref name="replicaAt"/> allows any replica at any address.
/// </remarks>
internal sealed class ReplicaSecurity(
    TlsMode mode, ChainId chain, OwnCertificate own, IdentityCheck verify, Func<Address, ReplicaId?>? replicaAt, TimeProvider time)
    : Setup
{
    /// <summary>Whether every peer, also one on this machine, needs a replica's key or the secret.</summary>
    public bool AdmitsMembersOnly { get; init; }

    /// <summary>Optional secret for members without a replica.</summary>
    public ManagementSecret? Secret { get; init; }

    /// <summary>Whether a connection is local, and thus safe from eavesdropping.</summary>
    public Func<Socket, bool> IsOnThisMachine { get; init; } = ReplicaTls.IsOnThisMachine;

    public async Task<SecuredConnection> SecureOutboundAsync(Socket socket, Address remote, CancellationToken cancellation)
    {
        var stream = new NetworkStream(socket, ownsSocket: true);
        if (mode == TlsMode.Off || (mode == TlsMode.Auto && !AdmitsMembersOnly && IsOnThisMachine(socket)))
            return new SecuredConnection(stream);
        var expected = replicaAt?.Invoke(remote);
        if (replicaAt is not null && expected is null)
            return Refused(TransportRefusal.NotAPeer, "is not the address of a replica");

        var check = new CertificateCheck(chain, expected, verify, time) { Secret = Secret };
        try
        {
            return Of(await ReplicaTls.ConnectAsync(stream, check, own.Current, cancellation), check);
        }
        catch (Exception exception) when (IsHandshakeFailure(exception))
        {
            return Failed(check, exception);
        }
    }

    public async Task<SecuredConnection> SecureInboundAsync(NetworkStream stream, CancellationToken cancellation)
    {
        var first = new byte[ReplicaTls.FirstBytes];
        CertificateCheck? check = null;
        try
        {
            await stream.ReadExactlyAsync(first, cancellation);
            var replayed = new ReplayedStream(first, stream);
            if (!ReplicaTls.IsHandshake(first))
            {
                return MayBePlain
                    ? new SecuredConnection(replayed)
                    : Refused(TransportRefusal.Plain, "does not encrypt its connection, which hotstuff.tls requires here");
            }

            check = new CertificateCheck(chain, expected: null, verify, time) { Secret = Secret };
            return Of(await ReplicaTls.AcceptAsync(replayed, own.Current, check, cancellation), check);
        }
        catch (Exception exception) when (IsHandshakeFailure(exception))
        {
            return check is null ? Refused(TransportRefusal.Silent, "sent nothing") : Failed(check, exception);
        }
    }

    private SecuredConnection Of(Stream stream, CertificateCheck check) => check.IsStranger && AdmitsMembersOnly
        ? Refused(TransportRefusal.Certificate, check.Problem!)
        : new SecuredConnection(stream, ProofIn(check), TransportRefusal.Certificate, check.Problem) { IsStranger = check.IsStranger };

    private static IdentityProof? ProofIn(CertificateCheck check) =>
        check.Accepted is { } accepted ? new IdentityProof(accepted.Replica, accepted.Statement, accepted.Signature) : null;

    private bool MayBePlain => mode == TlsMode.Off || (mode == TlsMode.Auto && !AdmitsMembersOnly);

    private static SecuredConnection Failed(CertificateCheck check, Exception exception) => check.Problem is { } problem
        ? Refused(TransportRefusal.Certificate, problem)
        : Refused(TransportRefusal.Handshake, $"did not complete the TLS handshake: {exception.GetBaseException().Message}");

    private static SecuredConnection Refused(TransportRefusal refusal, string problem) => new(null, null, refusal, $"{problem}: refused");

    private static bool IsHandshakeFailure(Exception exception) => exception
        is AuthenticationException or IOException or SocketException or ObjectDisposedException or OperationCanceledException;
}
