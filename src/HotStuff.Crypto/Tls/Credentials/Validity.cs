using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Transport;

/// <summary>The validity period of a certificate or a grant, including both ends.</summary>
internal readonly record struct Validity(DateTimeOffset From, DateTimeOffset Until)
{
    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(30);

    public static Validity Of(X509Certificate2 certificate) =>
        new(new DateTimeOffset(certificate.NotBefore.ToUniversalTime()), SelfMadeCertificate.ExpiryOf(certificate));

    public bool Contains(DateTimeOffset time) => From <= time && time <= Until;

    /// <summary>Returns the rest of the sentence "the credential ..." if it is invalid or expires soon; otherwise null.</summary>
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
