namespace HotStuff.Transport;

/// <summary>
/// Logs a credential's renewals, and its problems at startup, when they arise, and then daily. Uses a timer, because days may pass without
/// a connection.
/// </summary>
internal sealed class CredentialWatch : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Repetition = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly IReadOnlyList<(Expiring Of, ICredential? Credential)> _credentials;
    private readonly Action<string> _warn;
    private readonly TimeProvider _time;
    private readonly Dictionary<string, long> _logged = new(StringComparer.Ordinal);
    private readonly ITimer _timer;
    private bool _isDisposed;

    public CredentialWatch(
        IReadOnlyList<(Expiring, ICredential?)> credentials, Action<string> warn, Action<string> inform, TimeProvider time)
    {
        (_credentials, _warn, _time) = (credentials, warn, time);
        foreach (var (of, credential) in credentials)
            credential?.Renewed = line => inform($"{UserOf(of)}: {line}");
        Poll();
        _timer = time.CreateTimer(_ => Poll(), null, Interval, Interval);
    }

    /// <summary>Reports the expiry times among the metrics of a node.</summary>
    public void PublishIn(IDictionary<Expiring, Func<DateTimeOffset>> expiries) => ExpiryMetric.Fill(expiries, _credentials);

    /// <summary>Reports the expiry times until disposal, in a process without a node. The name becomes a label.</summary>
    public void PublishAs(string name) => ExpiryMetric.Add(this, name, _credentials);

    public void Dispose()
    {
        _timer.Dispose();
        ExpiryMetric.Remove(this);
        lock (_lock)
            _isDisposed = true;
    }

    private static string UserOf(Expiring of) => of switch
    {
        Expiring.HttpCertificate or Expiring.GatewayGrant => "HTTP",
        Expiring.ClientGrant => "client",
        _ => "operator commands",
    };

    private void Poll()
    {
        lock (_lock)
        {
            if (_isDisposed)
                return;
            foreach (var line in _credentials.Select(one => one.Credential?.Problem()).OfType<string>())
            {
                if (_logged.TryGetValue(line, out var at) && _time.GetElapsedTime(at) < Repetition)
                    continue;
                _logged[line] = _time.GetTimestamp();
                _warn(line);
            }
        }
    }
}
