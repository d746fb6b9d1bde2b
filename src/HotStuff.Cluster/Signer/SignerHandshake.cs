using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Signer;

/// <summary>
/// Mutual authentication of node and signer over TCP. The signer presents a <see cref="ReplicaCertificate"/>. Both sides then prove
/// knowledge of the token without revealing it.
/// </summary>
/// <remarks>
/// Over TLS, the signer sends a nonce, the node a nonce and its proof, and the signer its proof (32 bytes each). A proof is HMAC-SHA-256,
/// keyed with the token, over the role (1 byte), both nonces and the certificate digest. It therefore cannot be replayed or relayed from
/// another connection.
/// </remarks>
internal static class SignerHandshake
{
    private const int NonceSize = 32;
    private const byte Node = 1;
    private const byte Signer = 2;

    /// <summary>Secures a connection as the signer; null when the caller does not have the token.</summary>
    /// <exception cref="IOException">The connection has closed.</exception>
    /// <exception cref="AuthenticationException">The TLS handshake failed.</exception>
    public static async Task<SslStream?> AcceptAsync(
        Stream connection, SslStreamCertificateContext certificate, string token, CancellationToken cancellation)
    {
        var secured = await ReplicaTls.AcceptAsync(connection, certificate, check: null, cancellation).ConfigureAwait(false);
        var transcript = new Transcript(token, certificate.TargetCertificate.RawData);
        RandomNumberGenerator.Fill(transcript.OfSigner);
        await secured.WriteAsync(transcript.OfSigner, cancellation).ConfigureAwait(false);

        var proof = new byte[HMACSHA256.HashSizeInBytes];
        await secured.ReadExactlyAsync(transcript.OfNode, cancellation).ConfigureAwait(false);
        await secured.ReadExactlyAsync(proof, cancellation).ConfigureAwait(false);
        if (!CryptographicOperations.FixedTimeEquals(proof, transcript.ProofOf(Node)))
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            return null;
        }

        await secured.WriteAsync(transcript.ProofOf(Signer), cancellation).ConfigureAwait(false);
        return secured;
    }

    /// <summary>Secures a connection as the node.</summary>
    /// <returns>The stream, and a function that verifies the certificate's identity signature; null if the tokens differ.</returns>
    /// <exception cref="IOException">The connection has closed.</exception>
    /// <exception cref="AuthenticationException">The signer has no certificate of this chain.</exception>
    public static async Task<(SslStream Stream, Func<ReplicaId, string, bool> IsSignedBy)?> ConnectAsync(
        Stream connection, ChainId chain, string token, CancellationToken cancellation)
    {
        (ReplicaId Replica, ReadOnlyMemory<byte> Statement, Signature Signature) claim = default;
        // Verification is deferred until the greeting names the identity key.
        var check = new CertificateCheck(chain, expected: null, Claim, TimeProvider.System);
        SslStream secured;
        try
        {
            secured = await ReplicaTls.ConnectAsync(connection, check, own: null, cancellation).ConfigureAwait(false);
        }
        catch (AuthenticationException rejected) when (check.Problem is { } problem)
        {
            throw new AuthenticationException($"it {problem}; check the address, and compare the genesis files of both", rejected);
        }

        var transcript = new Transcript(token, secured.RemoteCertificate!.GetRawCertData());
        await secured.ReadExactlyAsync(transcript.OfSigner, cancellation).ConfigureAwait(false);
        RandomNumberGenerator.Fill(transcript.OfNode);
        await secured.WriteAsync((byte[])[.. transcript.OfNode, .. transcript.ProofOf(Node)], cancellation).ConfigureAwait(false);

        var proof = new byte[HMACSHA256.HashSizeInBytes];
        var length = await secured.ReadAtLeastAsync(proof, proof.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
        return length == proof.Length && CryptographicOperations.FixedTimeEquals(proof, transcript.ProofOf(Signer))
            ? (secured, IsSignedBy)
            : null;

        bool Claim(ReplicaId replica, ReadOnlyMemory<byte> statement, Signature signature)
        {
            claim = (replica, statement, signature);
            return true;
        }

        bool IsSignedBy(ReplicaId replica, string identityKey) =>
            replica == claim.Replica && Verify(identityKey, claim.Statement.Span, claim.Signature.Bytes.Span);
    }

    private static bool Verify(string identityKey, ReadOnlySpan<byte> statement, ReadOnlySpan<byte> signature) =>
        Ed25519PublicKeys.TryRead(identityKey) is { } key && Ed25519Keys.Verify(key, statement, signature);

    private sealed class Transcript(string token, byte[] certificate)
    {
        public byte[] OfSigner { get; } = new byte[NonceSize];

        public byte[] OfNode { get; } = new byte[NonceSize];

        public byte[] ProofOf(byte role)
        {
            byte[] bytes = [role, .. OfSigner, .. OfNode, .. SHA256.HashData(certificate)];
            return HMACSHA256.HashData(Encoding.ASCII.GetBytes(token), bytes);
        }
    }
}

/// <summary>
/// The default token for a loopback TCP port, which every local user can reach. The signer writes the token next to its key file, and the
/// node looks for it next to its own files.
/// </summary>
internal static class SignerToken
{
    /// <summary>Minimum length, so that a captured proof does not allow guessing the token.</summary>
    public const int MinLength = 16;

    /// <summary>Finds or creates the token file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public static string MakeFile(string keyFile, SignerAddress.Remote address, Action<string> log)
    {
        var file = FileBeside(keyFile, address);
        if (File.Exists(file))
            return file;
        try
        {
            TokenFile.Generate(file);
            log($"created {file}: a node that does not find it beside its genesis file needs a copy (hotstuff.signer.token-file)");
            return file;
        }
        catch (ConfigurationProblemException problem)
        {
            throw new ConfigurationProblemException(
                $"{problem.Message}; {address} requires a token: pass --token-file, and give the node the same token", problem);
        }
    }

    /// <summary>Reads a local signer's token from the directory of one of the files; empty if there is none.</summary>
    /// <exception cref="ConfigurationProblemException">The token file is unusable.</exception>
    public static string Find(IEnumerable<string> files, SignerAddress.Remote address) =>
        files.Select(file => FileBeside(file, address)).FirstOrDefault(File.Exists) is { } found ? TokenFile.Load(found, MinLength) : "";

    private static string FileBeside(string file, SignerAddress.Remote address) =>
        Path.Combine(Path.GetDirectoryName(file) ?? "", $"signer-{address.Port}.token");
}
