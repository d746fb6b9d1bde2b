using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HotStuff.Cluster;

/// <summary>Resolves HOCON substitutions from the text, then the defaults, then environment variables.</summary>
internal sealed class HoconSubstitution(HoconFields text, Config defaults, Func<string, string?> variable)
{
    private readonly HashSet<HoconNode> _resolving = new(ReferenceEqualityComparer.Instance);
    private IReadOnlyList<HoconNode> _earlier = [];

    /// <exception cref="HoconException">A substitution is unresolved, or a concatenation mixes types.</exception>
    public Config Make() => new(new HoconRoot(Of(ObjectOf(text))));

    public static HoconValue Of(string text) => Of(new HoconLiteral { Value = text });

    public static HoconValue Of(HoconObject fields) => Of((IHoconElement)fields);

    private static HoconValue Of(IHoconElement element)
    {
        var value = new HoconValue();
        value.Values.Add(element);
        return value;
    }

    private HoconObject ObjectOf(HoconFields fields)
    {
        var result = new HoconObject();
        foreach (var (key, values) in fields.Fields)
        {
            if (LastOf(values) is { } value)
                result.Items[key] = value;
        }

        return result;
    }

    /// <summary>A key's last value that resolves. Consecutive objects are merged.</summary>
    private HoconValue? LastOf(IReadOnlyList<HoconNode> values)
    {
        HoconObject? later = null;
        for (var i = values.Count - 1; i >= 0 && values[i] is not HoconNull; i--)
        {
            var outer = _earlier;
            _earlier = [.. values.Take(i)];
            var found = ValueOf(values[i]);
            _earlier = outer;
            if (found is not { } value)
                continue;
            if (value.IsObject())
                later = later is null ? value.GetObject() : Merged(value.GetObject(), later);
            else if (later is null)
                return value;
            else
                break;
        }

        return later is null ? null : Of(later);
    }

    private HoconValue? ValueOf(HoconNode node)
    {
        _resolving.Add(node);
        try
        {
            return node switch
            {
                HoconText plain => Of(plain.Text),
                HoconFields fields => Of(ObjectOf(fields)),
                HoconItems list => Of(ListOf(list.Items.Select(ValueOf))),
                HoconParts parts => Joined(parts),
                HoconReference reference => ValueOf(reference),
                HoconEarlier => LastOf(_earlier),
                HoconNull => null,
                _ => throw new InvalidOperationException($"{node} has no value"),
            };
        }
        finally
        {
            _resolving.Remove(node);
        }
    }

    private HoconValue? ValueOf(HoconReference reference)
    {
        string[] places = reference.Place.Length == 0 ? [reference.Path] : [$"{reference.Place}.{reference.Path}", reference.Path];
        foreach (var path in places)
        {
            if ((LastOf(Find(path)) ?? defaults.GetValue(path)) is { } found)
                return found;
        }

        if (variable(reference.Path) is { } set)
            return Of(set);
        return reference.IsOptional
            ? null
            : throw new HoconException($"${{{reference.Path}}} in line {reference.Line} is neither a key nor set in the environment; "
                + $"${{?{reference.Path}}} may be unset");
    }

    /// <summary>All assignments to a key. A self-reference (<c>path = ${path}:more</c>) sees only the earlier ones.</summary>
    private List<HoconNode> Find(string path)
    {
        List<HoconNode> found = [text];
        foreach (var key in path.Split('.'))
            found = [.. found.OfType<HoconFields>().SelectMany(fields => fields.Fields.GetValueOrDefault(key) ?? [])];
        return [.. found.TakeWhile(node => !_resolving.Contains(node))];
    }

    private HoconValue? Joined(HoconParts parts)
    {
        var values = parts.Parts.Select(part => (Part: part, Value: ValueOf(part))).Where(part => part.Value is not null).ToList();
        var solid = values.Where(part => part.Part is not HoconText { IsBlank: true }).Select(part => part.Value!).ToList();
        if (solid.Count == 0)
            return null;
        if (solid.TrueForAll(value => value.IsObject()))
            return Of(solid.Select(value => value.GetObject()).Aggregate(Merged));
        if (solid.TrueForAll(value => value.IsArray()))
            return Of(ListOf(solid.SelectMany(value => value.GetArray())));
        return solid.TrueForAll(value => !value.IsObject() && !value.IsArray())
            // Akka's GetString trims white space.
            ? Of(string.Concat(values.Select(part => part.Part is HoconText plain ? plain.Text : part.Value!.GetString())))
            : throw new HoconException(
                $"the value in line {parts.Line} mixes different kinds of values; allowed: only text, only lists or only objects");
    }

    private static HoconArray ListOf(IEnumerable<HoconValue?> items)
    {
        var list = new HoconArray();
        list.AddRange(items.OfType<HoconValue>());
        return list;
    }

    private static HoconObject Merged(HoconObject earlier, HoconObject later)
    {
        var result = new HoconObject();
        foreach (var (key, value) in earlier.Items)
            result.Items[key] = value;
        foreach (var (key, value) in later.Items)
        {
            result.Items[key] = value.IsObject() && result.Items.TryGetValue(key, out var before) && before.IsObject()
                ? Of(Merged(before.GetObject(), value.GetObject()))
                : value;
        }

        return result;
    }
}
