using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Transport;

/// <summary>
/// Shared secret of the management cluster, for seeds, which have no replica key. Certificates prove knowledge of it by an HMAC-SHA-256
/// over their key and expiry. The secret never leaves the process.
/// </summary>
internal sealed class ManagementSecret
{
    private const int MinLength = 16;

    private static readonly string ExtensionId = SelfMadeCertificate.ExtensionId("8f5e0d52-0f6c-4a38-8d6a-2f3c9b17e6b4");

    private readonly byte[] _secret;

    public ManagementSecret(string secret) => _secret = Encoding.ASCII.GetBytes(secret);

    public static ManagementSecret Load(string file) => new(TokenFile.Load(file, MinLength));

    public X509Extension Prove(DateTimeOffset expiry, Digest publicKey) => new(ExtensionId, CodeOf(expiry, publicKey), critical: false);

    public bool IsKnownBy(X509Certificate2 certificate) =>
        SelfMadeCertificate.Find(certificate, ExtensionId, HMACSHA256.HashSizeInBytes) is { } code
        && CryptographicOperations.FixedTimeEquals(
            code, CodeOf(SelfMadeCertificate.ExpiryOf(certificate), SelfMadeCertificate.KeyOf(certificate)));

    private byte[] CodeOf(DateTimeOffset expiry, Digest publicKey)
    {
        Span<byte> statement = stackalloc byte[32 + 8 + Digest.Size];
        var writer = new CanonicalWriter(statement);
        writer.Tag("hotstuff/member/1"u8);
        writer.Int64(expiry.ToUnixTimeSeconds());
        writer.Digest(publicKey);
        return HMACSHA256.HashData(_secret, statement[..writer.Length]);
    }
}
