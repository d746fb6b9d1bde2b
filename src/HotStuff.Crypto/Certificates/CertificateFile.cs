using System.Net.Security;

namespace HotStuff.Crypto;

/// <summary>
/// A certificate with its chain, and its private key, in two PEM files. Renewed files are reloaded without a restart. Thread-safe.
/// </summary>
internal sealed class CertificateFile : IDisposable
{
    private const int MaxFileBytes = 1024 * 1024;

    // Reading two files takes longer than most of a handshake.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // Longer than a renewal takes to replace both files.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly string _certificateFile;
    private readonly string _keyFile;
    private readonly TimeProvider _time;
    private readonly bool _isReadOnce;
    private readonly Lock _lock = new();
    private (string Certificates, string Key) _read;
    private SslStreamCertificateContext _present;
    private CertificateDays _days;
    private (long Since, string Why)? _refused;
    private long _polled;

    private CertificateFile(string certificateFile, string keyFile, TimeProvider time)
    {
        (_certificateFile, _keyFile, _time) = (certificateFile, keyFile, time);
        _isReadOnce = ConfigurationFile.IsPipe(certificateFile) || ConfigurationFile.IsPipe(keyFile);
        (_read, _polled) = (ReadFiles(), time.GetTimestamp());
        (_present, _days) = Parse(_read);
    }

    /// <summary>Receives a log line for each renewal.</summary>
    public Action<string>? Renewed { get; set; }

    /// <summary>The certificate for new connections.</summary>
    public SslStreamCertificateContext Present
    {
        get
        {
            lock (_lock)
            {
                Poll();
                return _present;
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
            if (_refused is var (since, why) && _time.GetElapsedTime(since) > Patience)
                return $"{why}; the certificate from before is still used{(problem is null ? "" : $", which {problem}")}";
            return problem is null ? null : $"{_certificateFile}: the certificate {problem}; a new file is used without a restart";
        }
    }

    /// <summary>Reads both files. The key file must be readable only by its owner.</summary>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or invalid.</exception>
    public static CertificateFile Load(string certificateFile, string keyFile, TimeProvider? time = null) =>
        new(certificateFile, keyFile, time ?? TimeProvider.System);

    /// <inheritdoc/>
    public void Dispose() => _present.TargetCertificate.Dispose();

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

        (_present, _days) = (context, days);
        Renewed?.Invoke($"{_certificateFile}: the new certificate is in use, and ends on {CertificateDays.Written(days.Until)}");
    }

    private (string Certificates, string Key) ReadFiles() =>
        (PemFile.Read(_certificateFile, MaxFileBytes, isSecret: false), PemFile.Read(_keyFile, MaxFileBytes, isSecret: true));

    private (SslStreamCertificateContext Context, CertificateDays Days) Parse((string Certificates, string Key) files)
    {
        var (own, further) = new PemPair(_certificateFile, files.Certificates, _keyFile, files.Key).Import();
        // Offline, or .NET would download the issuer's certificate.
        var context = SslStreamCertificateContext.Create(own, further, offline: true);
        return (context, further.Prepend(own).Select(CertificateDays.Of).MinBy(days => days.Until));
    }
}
