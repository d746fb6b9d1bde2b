using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Transport;

namespace HotStuff.CommandLine;

/// <summary>Signs certificates and grants again. The keys stay, so each renewal is one public file that is replaced atomically.</summary>
/// <remarks>It signs only what the owner has signed before, so a forged file in the folder gains nothing.</remarks>
internal sealed class Renewal(Genesis genesis, CertificateIssuer? issuer, ClientKey? authority, byte[]? replaced, int days)
{
    private const int MaxFileBytes = 1024 * 1024;

    // Deep enough for MACHINE/node. Links could lead to the files of others.
    private static readonly EnumerationOptions Search = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 2,
        IgnoreInaccessible = false,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    private readonly DateTimeOffset _until = TimeProvider.System.GetUtcNow().AddDays(days);

    public static IReadOnlyList<string> FilesIn(string folder) => !Directory.Exists(folder) ? [] :
    [
        .. Directory.EnumerateFiles(folder, "*", Search)
            .Where(file => Path.GetExtension(file) is ".pem" or ".grant" && Path.GetFileName(file) != "ca.pem")
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Renews a file, and describes the result. It never shortens the validity.</summary>
    /// <exception cref="ProblemException">The key that signed it is not here.</exception>
    /// <exception cref="ConfigurationProblemException">The file cannot be read or written.</exception>
    public string Renew(string file) => Path.GetExtension(file) is ".pem" ? RenewCertificate(file) : RenewGrant(file);

    private static X509Certificate2Collection ReadCertificates(string file)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(PemFile.Read(file, MaxFileBytes, isSecret: false));
        }
        catch (CryptographicException problem)
        {
            throw new ProblemException("the file has a certificate that cannot be read", problem);
        }

        return certificates.Count > 0 ? certificates : throw new ProblemException("the file has no certificate in PEM");
    }

    private string RenewCertificate(string file)
    {
        var chain = ReadCertificates(file);
        using var certificate = chain[0];
        var (from, until) = Validity.Of(certificate);
        if (certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(one => one.CertificateAuthority))
            return $"unchanged: a certificate authority, which expires on {Validity.Written(until)}";
        if (issuer?.HasIssued(certificate) != true)
            throw new ProblemException("name the key of the certificate authority that issued it with --ca");
        // If this machine's clock is behind, a renewal would replace a good certificate with one that expires early.
        if (from > TimeProvider.System.GetUtcNow() && until >= _until)
        {
            throw new ProblemException(
                $"it is not valid before {Validity.Written(from)}: check the clock, or issue a new one with hotstuff certificate");
        }

        if (until >= _until)
            return $"already valid until {Validity.Written(until)}";
        ConfigurationFile.Replace(file, Encoding.UTF8.GetBytes(issuer.Renew(certificate, chain.Skip(1), days)));
        return $"valid until {Validity.Written(_until)}";
    }

    private string RenewGrant(string file)
    {
        var (old, chain) = (GrantFile.Load(file), genesis.ChainId);
        if (!old.IsSigned(chain, new ClientKeys().Verify))
            throw new ProblemException("it is not signed for this chain");
        var signer = old.Authority.Span;
        if (authority is null || !(signer.SequenceEqual(authority.PublicKey.Span) || signer.SequenceEqual(replaced)))
        {
            throw new ProblemException(
                $"its authority is {Convert.ToHexStringLower(signer)}: name that key's file with --authority, "
                + "or its successor's with --authority and --replaces");
        }

        RetiredAuthority.Reject(genesis, authority);
        var until = old.Expiry > _until ? old.Expiry : _until;
        GrantFile.Save(file, ClientGrant.Create(
            chain, authority.PublicKey.Span, old.ClientKey.Span, old.Name, old.Rights, old.Scope, until, bytes => authority.Sign(bytes)));
        return $"{GivenText.Shown(old.Name)} may {old.Rights.ToString().ToLowerInvariant()} until {Validity.Written(until)}";
    }
}
