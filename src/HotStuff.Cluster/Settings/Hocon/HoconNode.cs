namespace HotStuff.Cluster;

/// <summary>A value of a HOCON text before its substitutions are made.</summary>
internal abstract class HoconNode;

/// <summary>Text, quoted or not.</summary>
/// <param name="text">The text, without quotes and escapes.</param>
/// <param name="isBlank">Whether it is the white space between two other parts of a value.</param>
internal sealed class HoconText(string text, bool isBlank = false) : HoconNode
{
    public string Text { get; } = text;

    public bool IsBlank { get; } = isBlank;
}

/// <summary>A substitution: <c>${path}</c>, or <c>${?path}</c>, which may stand for nothing.</summary>
internal sealed class HoconReference(string path, bool isOptional, int line) : HoconNode
{
    public string Path { get; } = path;

    /// <summary>The key that contains this file's include, or empty. The path may be relative to it.</summary>
    public string Place { get; init; } = "";

    public bool IsOptional { get; } = isOptional;

    public int Line { get; } = line;
}

/// <summary>The key's previous value, for <c>key += element</c>.</summary>
internal sealed class HoconEarlier : HoconNode;

/// <summary>The literal null, which unsets a key.</summary>
internal sealed class HoconNull : HoconNode;

/// <summary>A list.</summary>
internal sealed class HoconItems(IReadOnlyList<HoconNode> items) : HoconNode
{
    public IReadOnlyList<HoconNode> Items { get; } = items;
}

/// <summary>A value concatenation.</summary>
internal sealed class HoconParts(IReadOnlyList<HoconNode> parts, int line) : HoconNode
{
    public IReadOnlyList<HoconNode> Parts { get; } = parts;

    public int Line { get; } = line;
}

/// <summary>An object with all assignments to its keys, in order. The last one that resolves wins.</summary>
internal sealed class HoconFields : HoconNode
{
    private readonly Dictionary<string, List<HoconNode>> _fields = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, List<HoconNode>> Fields => _fields;

    public void Add(ReadOnlySpan<string> path, HoconNode value)
    {
        if (path.Length > 1)
        {
            var inner = new HoconFields();
            inner.Add(path[1..], value);
            value = inner;
        }

        if (!_fields.TryGetValue(path[0], out var values))
            _fields[path[0]] = values = [];
        values.Add(value);
    }

    /// <summary>Appends another object's fields as later assignments.</summary>
    public void Add(HoconFields others)
    {
        foreach (var (key, values) in others._fields)
        {
            foreach (var value in values)
                Add([key], value);
        }
    }
}
