using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.Json;

namespace HotStuff.Transport;

/// <summary>The credentials that expire. The names are the values of the metric's label <c>of</c>.</summary>
internal enum Expiring
{
    HttpCertificate,

    /// <summary>The certificate of the port for operator commands.</summary>
    CommandsCertificate,

    /// <summary>The authority that issues the operators' certificates.</summary>
    TrustedCertificate,

    /// <summary>The grant with which the HTTP gateway submits commands.</summary>
    GatewayGrant,

    /// <summary>The grant of a program's own client.</summary>
    ClientGrant,
}

/// <summary>The gauge of expiry times. Each node has one, and all other holders of credentials in a process share one.</summary>
internal static class ExpiryMetric
{
    private static readonly ConcurrentDictionary<object, Func<IEnumerable<Measurement<long>>>> Holders = [];

    private static readonly Lazy<Instrument> Shared =
        new(() => Create(new Meter("HotStuff"), () => Holders.Values.SelectMany(measure => measure())));

    public static Instrument Create(Meter meter, Func<IEnumerable<Measurement<long>>> measure) =>
        meter.CreateObservableGauge("hotstuff.expiry_timestamp", measure, "s", "Unix time at which a certificate or grant expires");

    public static IEnumerable<Measurement<long>> Measure(
        IDictionary<Expiring, Func<DateTimeOffset>> expiries, KeyValuePair<string, object?> holder) => expiries.Select(end =>
        new Measurement<long>(end.Value().ToUnixTimeSeconds(), holder, new("of", JsonNamingPolicy.CamelCase.ConvertName($"{end.Key}"))));

    /// <summary>Adds credentials to the table from which a gauge is measured.</summary>
    public static void Fill(IDictionary<Expiring, Func<DateTimeOffset>> expiries, IEnumerable<(Expiring, ICredential?)> credentials)
    {
        foreach (var (of, credential) in credentials)
        {
            if (credential is not null)
                expiries[of] = () => credential.Expiry;
        }
    }

    /// <summary>Reports credentials in the shared gauge until the holder is removed.</summary>
    public static void Add(object holder, string name, IEnumerable<(Expiring, ICredential?)> credentials)
    {
        _ = Shared.Value;
        var expiries = new Dictionary<Expiring, Func<DateTimeOffset>>();
        Fill(expiries, credentials);
        Holders[holder] = () => Measure(expiries, new("name", name));
    }

    public static void Remove(object holder) => Holders.TryRemove(holder, out _);
}
