using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace HotStuff.Hosting;

/// <summary>
/// Overrides the host's log filters once an operator sets the replica's level. Third-party logger factories that ignore these filters are
/// unaffected.
/// </summary>
internal sealed class LogLevelOverride : IPostConfigureOptions<LoggerFilterOptions>, IOptionsChangeTokenSource<LoggerFilterOptions>
{
    private static readonly string[] Hosts = ["Microsoft.Extensions.Hosting.Internal.Host", "Microsoft.AspNetCore.Hosting.Diagnostics"];
    private static readonly string[] Categories = ["HotStuff", "Akka"];

    private ConfigurationReloadToken _changed = new();
    private LogLevel? _level;
    private bool _silencesHost;

    public string Name => Options.DefaultName;

    public IChangeToken GetChangeToken() => _changed;

    public void Set(LogLevel level)
    {
        _level = level;
        Reload();
    }

    /// <summary>Keeps the host and its web server from repeating a logged startup failure with a stack trace.</summary>
    public void SilenceHost()
    {
        _silencesHost = true;
        Reload();
    }

    public void PostConfigure(string? name, LoggerFilterOptions options)
    {
        if (_level is { } level)
            Replace(options, Categories, level);
        if (_silencesHost)
            Replace(options, Hosts, LogLevel.None);
    }

    private static void Replace(LoggerFilterOptions options, string[] categories, LogLevel level)
    {
        // Provider-specific rules take precedence, so each such provider needs its own rule.
        var providers = options.Rules.Select(rule => rule.ProviderName).Append(null).Distinct(StringComparer.Ordinal).ToList();
        foreach (var rule in options.Rules.Where(IsReplaced).ToList())
            options.Rules.Remove(rule);
        foreach (var provider in providers)
        {
            foreach (var category in categories)
                options.Rules.Add(new LoggerFilterRule(provider, category, level, filter: null));
        }

        bool IsReplaced(LoggerFilterRule rule) =>
            categories.Any(category => $"{rule.CategoryName}.".StartsWith($"{category}.", StringComparison.Ordinal));
    }

    private void Reload() => Interlocked.Exchange(ref _changed, new ConfigurationReloadToken()).OnReload();
}
