using System.Net;
using HotStuff.Cluster;
using HotStuff.Configuration;
using Microsoft.Extensions.Configuration;

namespace HotStuff.PrivateValues;

/// <summary>The configuration section <c>HotStuffPrivateValues</c> (docs/operate/private-values.md). Null means the default.</summary>
internal sealed record PrivateValueOptions
{
    public const string Section = "HotStuffPrivateValues";

    public bool Enabled { get; private init; } = true;

    public string? Directory { get; private init; }

    public string? BackupDirectory { get; private init; }

    public IPEndPoint? Listen { get; private init; }

    public ImmutableDictionary<string, string> Hosts { get; private init; } =
        ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="SettingsException">A key or value is invalid.</exception>
    public static PrivateValueOptions Read(IConfiguration configuration) =>
        configuration.GetSection(Section).GetChildren().Aggregate(new PrivateValueOptions(), (options, setting) => options.With(setting));

    private static SettingsException Refused(IConfigurationSection setting, string allowed) =>
        new($"{setting.Path} is '{setting.Value}'; allowed: {allowed}");

    private static KeyValuePair<string, string> HostOf(IConfigurationSection setting) =>
        new(setting.Key, HostNames.TryParse(setting.Value ?? "", out var host, out _) ? host : throw Refused(setting, HostNames.Allowed));

    private PrivateValueOptions With(IConfigurationSection setting)
    {
        string[] keys = [nameof(Enabled), nameof(Directory), nameof(BackupDirectory), nameof(Listen), nameof(Hosts)];
        var text = setting.Value is { Length: > 0 } given ? given : null;
        return EnvironmentKeys.Find(setting.Key, keys) switch
        {
            nameof(Enabled) => this with { Enabled = bool.TryParse(text, out var isOn) ? isOn : throw Refused(setting, "true, false") },
            nameof(Directory) => this with { Directory = text },
            nameof(BackupDirectory) => this with { BackupDirectory = text },
            nameof(Listen) => this with
            {
                Listen = IPEndPoint.TryParse(text ?? "", out var address) && text!.EndsWith($":{address.Port}", StringComparison.Ordinal)
                    ? address
                    : throw Refused(setting, "an IP address and a port, such as 0.0.0.0:6553"),
            },
            nameof(Hosts) when text is not null => throw Refused(setting, "a host for each member's name, as in Hosts:beta"),
            nameof(Hosts) => this with { Hosts = Hosts.AddRange(setting.GetChildren().Select(HostOf)) },
            _ => throw new SettingsException($"{setting.Path}: there is no such setting; allowed: {string.Join(", ", keys)}"),
        };
    }
}
