using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Transport;

/// <summary>Verifies a replica's identity signature. Never throws on malformed input.</summary>
internal delegate bool IdentityCheck(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature);

/// <summary>Authenticates the peer of one TLS handshake. A null <paramref name="expected"/> admits any replica of the chain.</summary>
internal sealed class CertificateCheck(ChainId chain, ReplicaId? expected, IdentityCheck verify, TimeProvider time)
{
    /// <summary>Optional shared secret, accepted in place of an identity signature.</summary>
    public ManagementSecret? Secret { get; init; }

    /// <summary>The replica named by an accepted certificate; otherwise null.</summary>
    public ReplicaId? Replica => Accepted?.Replica;

    public ReplicaCertificate? Accepted { get; private set; }

    /// <summary>Why the certificate failed, phrased to follow the peer's name; null if valid or not yet received.</summary>
    public string? Problem { get; private set; }

    /// <summary>
    /// Whether the identity signature was the only check that failed. The signing key may belong to a later epoch. The peer remains
    /// unauthenticated until it shows that over this connection.
    /// </summary>
    public bool IsStranger { get; private set; }

    /// <summary>
    /// Validation callback for <see cref="SslStream"/>. A peer that fails only the identity signature check may also complete the
    /// handshake.
    /// </summary>
    public bool Check(object sender, X509Certificate? certificate, X509Chain? certificateChain, SslPolicyErrors errors)
    {
        var presented = certificate as X509Certificate2;
        var stated = presented is null ? null : ReplicaCertificate.TryRead(presented);
        Problem = presented is not null && Secret?.IsKnownBy(presented) == true
            ? WhyTooLate(SelfMadeCertificate.ExpiryOf(presented))
            : WhyNot(stated);
        Accepted = Problem is null ? stated : null;
        return Problem is null || IsStranger;
    }

    private string? WhyNot(ReplicaCertificate? stated)
    {
        if (stated is null)
            return "does not have a replica's certificate";
        if (stated.Chain != chain)
            return $"has a certificate of another chain ({stated.Chain})";
        if (expected is { } one && stated.Replica != one)
            return $"has the certificate of {stated.Replica}, not of {one}";
        if (WhyTooLate(stated.Expiry) is { } late)
            return late;

        IsStranger = !verify(stated.Replica, stated.Statement, stated.Signature);
        return IsStranger ? $"has a certificate that was not signed with the identity key of {stated.Replica}" : null;
    }

    private string? WhyTooLate(DateTimeOffset expiry) => expiry >= time.GetUtcNow() ? null : string.Create(
        CultureInfo.InvariantCulture,
        $"has a certificate that expired on {expiry.UtcDateTime:yyyy-MM-dd HH:mm} UTC, or one of the clocks is wrong");
}
