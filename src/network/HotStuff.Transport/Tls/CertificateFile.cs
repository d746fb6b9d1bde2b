using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Configuration;
using HotStuff.Crypto;

namespace HotStuff.Transport;

/// <summary>
/// A certificate with its chain, and its private key, in two PEM files. Renewed files are reloaded without a restart. Thread-safe.
/// </summary>
internal sealed class CertificateFile : IDisposable
{
    private const int MaxFileBytes = 1024 * 1024;

    // Polling is rate-limited, because reading two files takes longer than most of a handshake.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // Grace period before invalid new files are reported. It is longer than a renewal takes to replace both files.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    private readonly string _certificateFile;
    private readonly string _keyFile;
    private readonly TimeProvider _time;
    private readonly bool _isReadOnce;
    private readonly Lock _lock = new();
    private (string Certificates, string Key) _read;
    private SslStreamCertificateContext _current;
    private CertificateValidity _days;
    private (long Since, string Why)? _refused;
    private long _polled;

    private CertificateFile(string certificateFile, string keyFile, TimeProvider time)
    {
        (_certificateFile, _keyFile, _time) = (certificateFile, keyFile, time);
        _isReadOnce = ConfigurationFile.IsPipe(certificateFile) || ConfigurationFile.IsPipe(keyFile);
        (_read, _polled) = (ReadFiles(), time.GetTimestamp());
        (_current, _days) = Parse(_read);
    }

    /// <summary>Receives a log line for each renewal.</summary>
    public Action<string>? Renewed { get; set; }

    /// <summary>The certificate for new connections.</summary>
    public SslStreamCertificateContext Current
    {
        get
        {
            lock (_lock)
            {
                Poll();
                return _current;
            }
        }
    }

    /// <summary>Earliest expiry in the current certificate chain.</summary>
    public DateTimeOffset Expiry
    {
        get
        {
            lock (_lock)
            {
                Poll();
                return _days.Until;
            }
        }
    }

    /// <summary>Describes a problem with the certificate or its replacement files; null if none.</summary>
    public string? Problem()
    {
        lock (_lock)
        {
            Poll();
            var problem = _days.ProblemAt(_time.GetUtcNow());
            if (_refused is var (since, why) && _time.GetElapsedTime(since) > GracePeriod)
                return $"{why}; the certificate from before is still used{(problem is null ? "" : $", which {problem}")}";
            return problem is null ? null : $"{_certificateFile}: the certificate {problem}; a new file is used without a restart";
        }
    }

    /// <summary>Reads both files. The key file must be readable only by its owner.</summary>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or invalid.</exception>
    public static CertificateFile Load(string certificateFile, string keyFile, TimeProvider? time = null) =>
        new(certificateFile, keyFile, time ?? TimeProvider.System);

    public void Dispose() => _current.TargetCertificate.Dispose();

    private void Poll()
    {
        if (_isReadOnce || _time.GetElapsedTime(_polled) <= PollInterval)
            return;
        _polled = _time.GetTimestamp();
        try
        {
            var files = ReadFiles();
            if (files != _read)
                Renew(files);
            (_read, _refused) = (files, null);
        }
        catch (ConfigurationProblemException problem)
        {
            // A renewal may have replaced only one file so far. The next poll retries.
            _refused = (_refused?.Since ?? _polled, problem.Message);
        }
    }

    private void Renew((string Certificates, string Key) files)
    {
        var (context, days) = Parse(files);
        var now = _time.GetUtcNow();
        if (_days.Contains(now) && !days.Contains(now))
        {
            context.TargetCertificate.Dispose();
            throw new ConfigurationProblemException($"{_certificateFile}: the certificate {days.ProblemAt(now)}");
        }

        (_current, _days) = (context, days);
        Renewed?.Invoke($"{_certificateFile}: the new certificate is in use, and expires on {CertificateValidity.Written(days.Until)}");
    }

    private (string Certificates, string Key) ReadFiles() =>
        (PemFile.Read(_certificateFile, MaxFileBytes, isSecret: false), PemFile.Read(_keyFile, MaxFileBytes, isSecret: true));

    private (SslStreamCertificateContext Context, CertificateValidity Days) Parse((string Certificates, string Key) files)
    {
        var (own, further) = new PemPair(_certificateFile, files.Certificates, _keyFile, files.Key).Import();
        // Offline mode prevents .NET from downloading the issuer's certificate.
        var context = SslStreamCertificateContext.Create(own, further, offline: true);
        return (context, further.Prepend(own).Select(CertificateValidity.Of).MinBy(days => days.Until));
    }
}

/// <summary>Paths and PEM texts of a certificate chain and its private key. Each mistake gets a specific message with a remedy.</summary>
internal sealed record PemPair(string CertificateFile, string Certificates, string KeyFile, string Key)
{
    private const string Begin = "-----BEGIN ";

    /// <summary>The certificate with its key, and the rest of its chain.</summary>
    /// <exception cref="ConfigurationProblemException">Certificate or key is missing, or they do not match.</exception>
    public (X509Certificate2 Own, X509Certificate2Collection Further) Import()
    {
        if (WhyNoCertificate() is { } noCertificate)
            throw new ConfigurationProblemException($"{CertificateFile}: {noCertificate}");
        if (WhyNoKey() is { } noKey)
            throw new ConfigurationProblemException($"{KeyFile}: {noKey}");
        var further = new X509Certificate2Collection();
        try
        {
            further.ImportFromPem(Certificates);
            further.RemoveAt(0);
        }
        catch (CryptographicException problem)
        {
            throw new ConfigurationProblemException($"{CertificateFile}: a certificate cannot be read: {problem.Message}", problem);
        }

        try
        {
            using var own = X509Certificate2.CreateFromPem(Certificates, Key);
            // Schannel cannot use in-memory keys. On Windows, loading writes the key to the user's key store.
            return (X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null), further);
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            throw new ConfigurationProblemException(
                $"{KeyFile}: the key is damaged, or does not match the first certificate in {CertificateFile}; "
                + "use the key with which that certificate was requested, and put the node's own certificate first",
                problem);
        }
    }

    private string? WhyNoCertificate() =>
        WhyNoPem(Certificates, "x509") ?? (Has(Certificates, "CERTIFICATE") ? null
            : "the file has no certificate, which begins with -----BEGIN CERTIFICATE-----");

    private string? WhyNoKey() =>
        WhyNoPem(Key, "pkey")
        ?? (Key.Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "the key is encrypted with a passphrase, which a node cannot prompt for; remove the passphrase: "
                + "openssl pkey -in FILE -out NEW-FILE"
            : Has(Key, "PRIVATE KEY") ? null
            : Has(Key, "PUBLIC KEY") ? "the file has the public key; allowed: the private one"
            : "the file has no private key, which begins with -----BEGIN PRIVATE KEY-----");

    /// <summary>Whether any PEM label ends in <paramref name="label"/>.</summary>
    private static bool Has(string file, string label) => file.Contains($"{label}-----", StringComparison.Ordinal);

    private static string? WhyNoPem(string file, string command)
    {
        if (string.IsNullOrWhiteSpace(file))
            return "the file is empty";
        if (file.Contains(Begin, StringComparison.Ordinal))
            return null;
        // All binary formats begin with an ASN.1 sequence. In PKCS #12, version 3 follows.
        if (file[0] != '\x30')
            return $"the file is not PEM, which has a line that begins with {Begin.TrimEnd()}";
        return file.IndexOf("\x02\x01\x03", StringComparison.Ordinal) is > 0 and < 8
            ? "the file is PKCS #12; allowed: PEM, which openssl pkcs12 -in FILE -noenc -out NEW-FILE writes"
            : $"the file is in DER format; allowed: PEM, which openssl {command} -inform DER -in FILE -out NEW-FILE writes";
    }
}

/// <summary>A certificate's validity period, including both ends.</summary>
internal readonly record struct CertificateValidity(DateTimeOffset From, DateTimeOffset Until)
{
    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(10);

    public static CertificateValidity Of(X509Certificate2 certificate) =>
        new(new DateTimeOffset(certificate.NotBefore.ToUniversalTime()), SelfMadeCertificate.ExpiryOf(certificate));

    public bool Contains(DateTimeOffset time) => From <= time && time <= Until;

    /// <summary>
    /// Returns the rest of the sentence "the certificate ..." if the certificate is invalid or expires soon; otherwise null.
    /// </summary>
    public string? ProblemAt(DateTimeOffset now)
    {
        // Warn during at most a quarter of the lifetime, because some authorities issue certificates for only a few days.
        var notice = (Until - From) / 4 is var part && part < MaxNotice ? part : MaxNotice;
        return now < From ? $"is not valid before {Written(From)}, or the clock is wrong"
            : now > Until ? $"expired on {Written(Until)}"
            : now > Until - notice ? $"expires on {Written(Until)}"
            : null;
    }

    public static string Written(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
