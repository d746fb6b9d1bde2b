using HotStuff.Cluster;

namespace HotStuff.Released.Tests;

/// <summary>What operators have in their files and environments.</summary>
public sealed class SettingsTests
{
    private static readonly Dictionary<string, string> Nothing = [];

    [Fact]
    public void The_released_reference_is_still_a_valid_file()
    {
        var file = Path.Combine(AppContext.BaseDirectory, "Released", "Lists", "hotstuff.conf");

        // A key that does not exist any more, or a value that is not allowed any more, is refused.
        var settings = NodeSettings.From(NodeConfiguration.Load(file, Nothing));

        Assert.Equal("genesis.json", settings.GenesisFile);
    }

    [Fact]
    public void Every_released_key_still_exists_or_is_ignored_with_a_warning() =>
        ReleasedList.Holds("settings.txt", NodeConfiguration.Keys.Concat(IdleSettings.Removed.Select(removed => removed.Key)));

    [Fact]
    public void Every_released_setting_value_is_still_accepted() => Assert.All(ReleasedList.Read("setting-values.txt"), line =>
    {
        var (key, value) = line.Split(" = ", 2) is [var before, var after] ? (before, after) : throw new FormatException(line);
        var variable = key.Replace("-", "_", StringComparison.Ordinal).Replace(".", "__", StringComparison.Ordinal).ToUpperInvariant();

        Assert.NotNull(NodeSettings.From(NodeConfiguration.Load(file: null, new Dictionary<string, string> { [variable] = value })));
    });
}
