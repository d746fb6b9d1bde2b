using System.Collections;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>
/// A setting in which a benchmark differs from a default deployment. The settings in effect are compared with the defaults, so that no
/// option or environment variable can change one unreported.
/// </summary>
internal sealed record ChangedSetting(string Name, string Value, string Default)
{
    private const string None = "none";

    /// <summary>Names the terms by their keys in the genesis file. Leaves out who the owners are, which has no default.</summary>
    public static IEnumerable<ChangedSetting> OfChain(Genesis genesis)
    {
        var chain = ChainOptions.Default;
        var quotas = (chain.Limits with { Authorities = genesis.Limits.Authorities }).WithDefaultQuotas();
        var defaults = PlainTerms.Of(genesis.Terms with
        {
            Protocol = chain.Protocol,
            Leaders = chain.Election,
            Signatures = chain.Signatures,
            Limits = quotas with { Authorities = null },
        });
        return from term in PlainTerms.Of(genesis.Terms).Except(defaults)
               where term.Key is not ("clients.authorities" or "quorum") && !term.Key.StartsWith("owners.", StringComparison.Ordinal)
               let usual = defaults.FirstOrDefault(other => other.Name == term.Name)
               select new ChangedSetting($"genesis.{term.Key}", term.Value, usual?.Value ?? None);
    }

    /// <summary>For nodes on this machine that start with this file and environment.</summary>
    public static IEnumerable<ChangedSetting> OfLocalNodes(string configFile, IDictionary environment)
    {
        var changed = ChangedSettings.In(NodeConfiguration.Load(configFile, environment))
            .Select(setting => new ChangedSetting(setting.Name, setting.Value, setting.Default is "" ? None : setting.Default))
            .ToList();
        // The default encrypts only connections between machines.
        return changed.Exists(setting => setting.Name == "hotstuff.tls") ? changed : [.. changed, new("encryption", None, "TLS")];
    }

    public static IEnumerable<ChangedSetting> OfClient(ClientOptions options)
    {
        var defaults = new ClientOptions { Genesis = options.Genesis };
        return from property in typeof(ClientOptions).GetProperties()
               where property.PropertyType.IsValueType && !Equals(property.GetValue(options), property.GetValue(defaults))
               select new ChangedSetting(
                   $"{nameof(ClientOptions)}.{property.Name}", Text(property.GetValue(options)), Text(property.GetValue(defaults)));
    }

    /// <summary>One line for each setting that any of the runs changed, with all its values.</summary>
    public static IEnumerable<string> Describe(IReadOnlyList<IReadOnlyList<ChangedSetting>> runs) =>
        from setting in runs.SelectMany(run => run)
        group setting.Value by (setting.Name, setting.Default) into values
        let share = values.Count() < runs.Count ? $" in {values.Count()} of {runs.Count} runs" : ""
        select $"{values.Key.Name} = {string.Join(" or ", values.Distinct(StringComparer.Ordinal))}{share} (default: {values.Key.Default})";

    private static string Text(object? value) => value is TimeSpan time
        ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds} s")
        : string.Create(CultureInfo.InvariantCulture, $"{value ?? None}");
}
