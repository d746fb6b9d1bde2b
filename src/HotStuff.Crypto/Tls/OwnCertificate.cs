using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Transport;

/// <summary>
/// This process's TLS certificate, renewed before expiry and when the replica's keys change. Thread-safe. <paramref name="signer"/> returns
/// null in a process without a replica.
/// </summary>
internal sealed class OwnCertificate(ChainId chain, Func<IReplicaSigner?> signer, TimeProvider time)
{
    private static readonly TimeSpan Renewal = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private Made? _made;

    /// <summary>Completes when the latest background renewal has finished.</summary>
    internal Task Renewed { get; private set; } = Task.CompletedTask;

    /// <summary>Optional secret that the certificate also proves knowledge of.</summary>
    public ManagementSecret? Secret { get; init; }

    /// <summary>The certificate for new connections.</summary>
    public SslStreamCertificateContext Current
    {
        get
        {
            var (current, now) = (signer(), time.GetUtcNow());
            lock (_lock)
            {
                // Compare absolute differences, because the clock may have been set back.
                if (_made is null || _made.Signer != current || (now - _made.At).Duration() > SelfMadeCertificate.Lifetime / 2)
                    _made = Make(current, now);
                else if ((now - _made.At).Duration() > Renewal && Renewed.IsCompleted)
                    Renewed = Task.Run(() => Renew(current, now));
                return _made.Context;
            }
        }
    }

    /// <summary>Runs in the background, so that an unavailable signer process does not block connections.</summary>
    private void Renew(IReplicaSigner? current, DateTimeOffset now)
    {
        var renewed = Make(current, now);
        lock (_lock)
        {
            if (_made?.Signer == current)
                _made = renewed;
        }
    }

    private Made Make(IReplicaSigner? current, DateTimeOffset now) => new(current, now, ContextOf(Create(current, now)));

    private X509Certificate2 Create(IReplicaSigner? current, DateTimeOffset now) => current is null
        ? SelfMadeCertificate.Create("seed", now, (expiry, key) => Secret is null ? [] : [Secret.Prove(expiry, key)])
        : ReplicaCertificate.Create(current, chain, now, Secret);

    // Offline: the certificate is self-signed.
    private static SslStreamCertificateContext ContextOf(X509Certificate2 certificate) =>
        SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);

    private sealed record Made(IReplicaSigner? Signer, DateTimeOffset At, SslStreamCertificateContext Context);
}
