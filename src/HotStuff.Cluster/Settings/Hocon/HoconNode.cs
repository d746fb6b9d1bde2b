namespace HotStuff.Cluster;

/// <summary>A value of a HOCON text before its substitutions are resolved.</summary>
internal abstract record HoconNode;

/// <summary>Text without quotes and escapes. A blank is the white space between two other parts of a value.</summary>
internal sealed record HoconText(string Text, bool IsBlank = false) : HoconNode;

/// <summary>A substitution: <c>${path}</c>, or <c>${?path}</c>, which is optional.</summary>
/// <remarks><paramref name="Place"/> is the key that contains this file's include, or empty. The path may be relative to it.</remarks>
internal sealed record HoconReference(string Path, bool IsOptional, int Line, string Place) : HoconNode
{
    /// <summary>The paths to look up, in order. A dot inside quotes separates keys only if no key has it in its name.</summary>
    public IEnumerable<string[]> Paths()
    {
        // A path has no line break, so one can mark the dots outside quotes.
        var keys = string.Concat(Path.Split('"').Select((part, i) => i % 2 == 0 ? part.Replace('.', '\n') : part));
        string[][] paths = [keys.Split('\n'), keys.Split('\n', '.')];
        return Place.Length == 0 ? paths : paths.Select(path => (string[])[.. Place.Split('.'), .. path]).Concat(paths);
    }
}

/// <summary>The key's previous value, for <c>key += element</c>.</summary>
internal sealed record HoconEarlier : HoconNode;

/// <summary>The literal null, which unsets a key.</summary>
internal sealed record HoconNull : HoconNode;

/// <summary>A list.</summary>
internal sealed record HoconItems(IReadOnlyList<HoconNode> Items) : HoconNode;

/// <summary>A value concatenation.</summary>
internal sealed record HoconParts(IReadOnlyList<HoconNode> Parts, int Line) : HoconNode;

/// <summary>An object with all assignments to its keys, in order. The last one that resolves wins.</summary>
internal sealed record HoconFields : HoconNode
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
