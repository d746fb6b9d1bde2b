using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HotStuff.Cluster;

/// <summary>A value that is not an object. Its path keeps a dot inside quotes apart from a dot between keys.</summary>
internal sealed record HoconLeaf(string[] Path, HoconValue Value)
{
    public string Name => NameOf(Path);

    public string Text => TextOf(Value);

    public static IEnumerable<HoconLeaf> In(Config config, params string[] section) =>
        Find(config, section) is { } value ? Below(section, value) : [];

    public static HoconValue? Find(Config config, IEnumerable<string> path) => path.Aggregate(
        config.IsEmpty ? null : config.Root, (value, key) => value?.GetObject()?.Items.GetValueOrDefault(key));

    public static IEnumerable<string> KeysIn(Config config, string[] section) =>
        Find(config, section)?.GetObject()?.Items.Keys.AsEnumerable() ?? [];

    /// <summary>The path as a file has it.</summary>
    public static string NameOf(string[] path) =>
        string.Join('.', path.Select(key => key.AsSpan().ContainsAny(".: ") ? $"\"{key}\"" : key));

    /// <summary>Whether the other value has the same text, or is the same position of a switch.</summary>
    public bool Matches(HoconValue? other) => other is not null
        && (Text == TextOf(other) || (Words.ReadSwitch(Text) is { } isOn && isOn == Words.ReadSwitch(TextOf(other))));

    private static string TextOf(HoconValue value) => value.IsObject() ? "{...}"
        : value.IsArray() ? $"[{string.Join(", ", value.GetArray().Select(TextOf))}]"
        : value.GetString() ?? "";

    private static IEnumerable<HoconLeaf> Below(string[] path, HoconValue value) =>
        value.IsObject() ? value.GetObject().Items.SelectMany(item => Below([.. path, item.Key], item.Value)) : [new(path, value)];
}
