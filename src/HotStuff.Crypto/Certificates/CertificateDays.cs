using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Crypto;

/// <summary>A certificate's validity period, including both ends.</summary>
internal readonly record struct CertificateDays(DateTimeOffset From, DateTimeOffset Until)
{
    private static readonly TimeSpan LongestNotice = TimeSpan.FromDays(10);

    public static CertificateDays Of(X509Certificate2 certificate) =>
        new(new DateTimeOffset(certificate.NotBefore.ToUniversalTime()), SelfMadeCertificate.ExpiryOf(certificate));

    public bool Contains(DateTimeOffset time) => From <= time && time <= Until;

    /// <summary>Completes "the certificate ..." if it is invalid or expires soon; otherwise null.</summary>
    public string? ProblemAt(DateTimeOffset now)
    {
        // Some authorities issue certificates for only a few days.
        var notice = (Until - From) / 4 is var part && part < LongestNotice ? part : LongestNotice;
        return now < From ? $"is not valid before {Written(From)}, or the clock is wrong"
            : now > Until ? $"expired on {Written(Until)}"
            : now > Until - notice ? $"expires on {Written(Until)}"
            : null;
    }

    public static string Written(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
