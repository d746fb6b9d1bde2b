using System.Diagnostics;
using HotStuff.Cluster;
using Microsoft.Extensions.Configuration;

namespace HotStuff.Hosting;

/// <summary>What a replica may do to the process of its host.</summary>
/// <remarks>These are no node settings, because <c>provision</c> also writes them for older programs, which reject unknown ones.</remarks>
internal static class HostSection
{
    public const string Name = "HotStuffHost";
    public const string ExitAfterHungRead = nameof(ExitAfterHungRead);

    /// <summary>Null unless the process is to exit when a read hangs.</summary>
    /// <exception cref="SettingsException">A key or value is invalid.</exception>
    public static ReadTimeout? Read(IConfiguration configuration)
    {
        const string Key = $"{Name}:{ExitAfterHungRead}";
        var keys = configuration.GetSection(Name).GetChildren().Select(child => child.Path);
        if (keys.FirstOrDefault(key => !key.Equals(Key, StringComparison.OrdinalIgnoreCase)) is { } unknown)
            throw new SettingsException($"there is no key {unknown}; allowed: {Key}");
        if (configuration[Key] is not { Length: > 0 } text || Words.ReadSwitch(text) == false)
            return null;
        return Units.TryParseDuration(text, out var after, out _) && after.TotalSeconds is >= 1 and <= 3600
            ? new ReadTimeout(after, Exit)
            : throw new SettingsException($"{Key} is '{PlainText.Of(text)}'; allowed: off, or 1 s to 1 h");
    }

    private static void Exit()
    {
        // A developer may be stepping through the query.
        if (!Debugger.IsAttached)
            OwnProcess.ExitForRestart();
    }
}
