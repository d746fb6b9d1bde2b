using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Transport.Tests;

/// <summary>Certificate files from public authorities, as renewal tools write them.</summary>
[Trait("Run", "long")]
public sealed class CertificateFileTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TestDirectory _directory = new();
    private readonly ManualTime _time = new();

    private string Certificate => _directory.File("fullchain.pem");

    private string Key => _directory.File("privkey.pem");

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public void Intermediate_certificates_are_sent_too()
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = Issue("CN=an authority", rootKey);
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signed = RequestOf("CN=its deputy", issuerKey).Create(root, Now.AddDays(-1), Now.AddDays(1), [2]);
        using var issuer = signed.CopyWithPrivateKey(issuerKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256)
            .Create(issuer, Now.AddDays(-1), Now.AddDays(1), [1]);
        Write(own.ExportCertificatePem() + "\n" + issuer.ExportCertificatePem(), key);

        using var file = CertificateFile.Load(Certificate, Key);

        Assert.Equal("CN=node", file.Current.TargetCertificate.Subject);
        Assert.Contains(file.Current.IntermediateCertificates, sent => sent.Subject == issuer.Subject);
        Assert.Equal(new DateTimeOffset(own.NotAfter), file.Expiry);
    }

    [PlatformFact(Needs.Ecdsa)]
    public void Renewed_files_are_used_without_a_restart_and_half_renewed_ones_are_not()
    {
        using var first = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var second = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var old = Issue("CN=old", first);
        using var renewed = Issue("CN=renewed", second);
        Write(old.ExportCertificatePem(), first);
        using var file = CertificateFile.Load(Certificate, Key, _time);

        File.WriteAllText(Certificate, renewed.ExportCertificatePem());
        Assert.Equal("CN=old", Next());

        Write(renewed.ExportCertificatePem(), second);
        Assert.Equal("CN=old", file.Current.TargetCertificate.Subject);
        Assert.Equal("CN=renewed", Next());
        Assert.Equal(new DateTimeOffset(renewed.NotAfter), file.Expiry);

        string Next()
        {
            _time.Advance(TimeSpan.FromSeconds(6));
            return file.Current.TargetCertificate.Subject;
        }
    }

    [Theory]
    [InlineData(-5, -2, "expired on")]
    [InlineData(1, 5, "is not valid before")]
    [Trait("Run", "long")]
    public void An_invalid_certificate_replaces_no_valid_one_and_is_logged_within_half_a_minute(int from, int until, string problem)
    {
        var (time, log) = (new ManualTime(Now), new List<string>());
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var old = Issue("CN=old", key);
        using var invalid = RequestOf("CN=invalid", key).CreateSelfSigned(Now.AddDays(from), Now.AddDays(until));
        using var renewed = Issue("CN=renewed", key);
        Write(old.ExportCertificatePem(), key);
        using var file = CertificateFile.Load(Certificate, Key, time);
        using var watch = new CredentialWatch([(Expiring.HttpCertificate, file)], log.Add, log.Add, time);

        Write(invalid.ExportCertificatePem(), key);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal("CN=old", file.Current.TargetCertificate.Subject);
        Assert.Contains(problem, Assert.Single(log), StringComparison.Ordinal);

        Write(renewed.ExportCertificatePem(), key);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Contains("the new certificate is in use", log[^1], StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public void Each_mistake_is_reported_with_its_remedy()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = Issue("CN=node", key);
        var (certificate, secret) = (own.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
        var encrypted = key.ExportEncryptedPkcs8PrivateKeyPem("word", encryption);

        Assert.Contains("openssl pkey -in FILE -out NEW-FILE", ProblemOf(certificate, encrypted), StringComparison.Ordinal);
        Assert.StartsWith(
            $"{Key}: the key is damaged, or does not match the first certificate in {Certificate}",
            ProblemOf(certificate, other.ExportPkcs8PrivateKeyPem()), StringComparison.Ordinal);
        Assert.Equal(
            $"{Key}: the file has the public key; allowed: the private one", ProblemOf(certificate, key.ExportSubjectPublicKeyInfoPem()));
        Assert.StartsWith($"{Key}: the file has no private key", ProblemOf(certificate, certificate), StringComparison.Ordinal);
        Assert.Equal($"{Key}: the file is empty", ProblemOf(certificate, "\n"));
        Assert.Equal($"{Certificate}: the file is empty", ProblemOf("", secret));
        Assert.StartsWith($"{Certificate}: the file has no certificate", ProblemOf(secret, secret), StringComparison.Ordinal);
        Assert.StartsWith($"{Certificate}: the file is not PEM", ProblemOf("a certificate", secret), StringComparison.Ordinal);
        Assert.StartsWith(
            $"{Certificate}: a certificate cannot be read", ProblemOf(certificate.Replace("MII", "NII", StringComparison.Ordinal), secret),
            StringComparison.Ordinal);

        File.WriteAllText(Certificate, certificate);
        File.WriteAllBytes(Key, key.ExportPkcs8PrivateKey());
        Assert.Contains("is in DER format; allowed: PEM, which openssl pkey -inform DER", ProblemOfFiles(), StringComparison.Ordinal);
        File.WriteAllBytes(Certificate, own.RawData);
        Assert.Contains("is in DER format; allowed: PEM, which openssl x509 -inform DER", ProblemOfFiles(), StringComparison.Ordinal);
        File.WriteAllBytes(Certificate, own.Export(X509ContentType.Pkcs12));
        Assert.Contains("is PKCS #12; allowed: PEM, which openssl pkcs12", ProblemOfFiles(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-300, 31, null)]
    [InlineData(-300, 29, "expires on 2026-01-30 00:00 UTC")]
    [InlineData(-4, 2, null)]
    [InlineData(-5, 1, "expires on 2026-01-02 00:00 UTC")]
    [InlineData(-5, -1, "expired on 2025-12-31 00:00 UTC")]
    [InlineData(1, 5, "is not valid before 2026-01-02 00:00 UTC, or the clock is wrong")]
    public void An_invalid_or_soon_expiring_certificate_is_reported(int from, int until, string? problem)
    {
        var now = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

        Assert.Equal(problem, new Validity(now.AddDays(from), now.AddDays(until)).ProblemAt(now));
    }

    [Fact]
    public void A_certificate_problem_is_logged_at_startup_on_change_and_once_a_day()
    {
        string? problem = null;
        var log = new List<string>();
        using var watch = new CredentialWatch(
            [(Expiring.HttpCertificate, new Troubled(() => problem)), (Expiring.ClientGrant, new Troubled(() => "expired"))],
            log.Add, log.Add, _time);
        Assert.Equal(["expired"], log);

        _time.Advance(TimeSpan.FromHours(2));
        problem = "expires soon";
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(["expired", "expires soon"], log);

        _time.Advance(TimeSpan.FromHours(21));
        Assert.Equal(["expired", "expires soon", "expired"], log);
    }

    [PlatformFact(Needs.Ecdsa)]
    public void A_renewed_file_that_stays_unusable_is_reported()
    {
        var time = new ManualTime(Now);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var old = Issue("CN=old", key);
        Write(old.ExportCertificatePem(), key);
        using var file = CertificateFile.Load(Certificate, Key, time);
        Assert.Null(file.Problem());

        File.WriteAllText(Key, "");
        time.Advance(TimeSpan.FromHours(1));
        Assert.Null(file.Problem());
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal($"{Key}: the file is empty; the certificate from before is still used", file.Problem());

        time.Advance(TimeSpan.FromDays(2));
        Assert.StartsWith(
            $"{Key}: the file is empty; the certificate from before is still used, which expired on ",
            file.Problem(),
            StringComparison.Ordinal);
        Write(old.ExportCertificatePem(), key);
        time.Advance(TimeSpan.FromHours(1));
        Assert.StartsWith($"{Certificate}: the certificate expired on ", file.Problem(), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Linux)]
    public async Task A_key_that_came_through_a_pipe_is_not_waited_for_again()
    {
        Assert.Equal(0, SystemProgram.Run("mkfifo", "-m", "600", Key));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = Issue("CN=node", key);
        await File.WriteAllTextAsync(Certificate, own.ExportCertificatePem());
        var writing = Task.Run(() => File.WriteAllText(Key, key.ExportPkcs8PrivateKeyPem()));
        using var file = CertificateFile.Load(Certificate, Key, _time);
        await writing;

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal("CN=node", (await Task.Run(() => file.Current).WaitAsync(TimeSpan.FromSeconds(30))).TargetCertificate.Subject);
    }

    private string ProblemOf(string certificate, string key)
    {
        File.WriteAllText(Certificate, certificate);
        File.WriteAllText(Key, key);
        return ProblemOfFiles();
    }

    private string ProblemOfFiles()
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return Assert.Throws<ConfigurationProblemException>(() => CertificateFile.Load(Certificate, Key)).Message;
    }

    private static X509Certificate2 Issue(string name, ECDsa key) => RequestOf(name, key).CreateSelfSigned(Now.AddDays(-2), Now.AddDays(2));

    private static CertificateRequest RequestOf(string name, ECDsa key)
    {
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request;
    }

    private void Write(string certificates, ECDsa key)
    {
        File.WriteAllText(Certificate, certificates);
        File.WriteAllText(Key, key.ExportPkcs8PrivateKeyPem());
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private sealed class Troubled(Func<string?> problem) : ICredential
    {
        public Action<string>? Renewed { get; set; }

        public DateTimeOffset Expiry => Now;

        public string? Problem() => problem();
    }
}
