using System.Runtime.CompilerServices;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HotStuff.Cluster;

/// <summary>Merges a HOCON text, and resolves its substitutions from the text, then the defaults, then environment variables.</summary>
/// <remarks>
/// A key's value is a list of layers, latest first: either objects that merge, or one other value. An object's fields are evaluated only
/// after all of its layers are known, so the block in which a key is written does not matter, and overridden values are never evaluated.
/// </remarks>
internal sealed class HoconSubstitution(HoconFields text, Config defaults, Func<string, string?> variable)
{
    public const int MaxDepth = 200;

    // Values and characters. Each line of a text can double its size.
    private const int MaxSize = 4_000_000;

    // Each substitution searches all assignments along its path.
    private const int MaxSteps = 10_000_000;

    private readonly Dictionary<HoconNode, (HoconNode Root, string[] Path)> _places = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<HoconNode, List<HoconNode>> _evaluated = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<HoconNode> _evaluating = new(ReferenceEqualityComparer.Instance);
    private long _size;
    private long _steps;

    /// <summary>Receives the keys that substitutions look up.</summary>
    public ISet<string>? Substituted { get; init; }

    /// <exception cref="HoconException">A substitution is unresolved or circular, or a concatenation mixes types.</exception>
    public Config Make()
    {
        NotePlaces(text, text, []);
        return new(new HoconRoot(Build([text], depth: 0)!));
    }

    public static HoconValue Of(IHoconElement element)
    {
        var value = new HoconValue();
        value.Values.Add(element);
        return value;
    }

    /// <summary>Records the key under which each value is written. An element of a list has no key, so it is its own root.</summary>
    private void NotePlaces(HoconNode node, HoconNode root, string[] path)
    {
        Spend(path.Length);
        _places[node] = (root, path);
        foreach (var part in (node as HoconParts)?.Parts ?? [])
            NotePlaces(part, root, path);
        foreach (var item in (node as HoconItems)?.Items ?? [])
            NotePlaces(item, item, []);
        if (node is not HoconFields fields)
            return;
        foreach (var (key, values) in fields.Fields)
            values.ForEach(value => NotePlaces(value, root, [.. path, key]));
    }

    /// <summary>Null if the value is unset or null.</summary>
    private HoconValue? Build(List<HoconNode> layers, int depth)
    {
        Spend(1);
        switch (layers)
        {
            case [HoconText plain]:
                return Of(new HoconLiteral { Value = plain.Text });
            case [HoconItems items]:
                var list = new HoconArray();
                list.AddRange(items.Items.Select(item => Build(Evaluate(item), depth + 1)).OfType<HoconValue>());
                return Of(list);
            case [HoconFields, ..]:
                var fields = new HoconObject();
                foreach (var same in layers.Cast<HoconFields>().Reverse().SelectMany(layer => layer.Fields).GroupBy(one => one.Key))
                {
                    var key = same.Key;
                    if (depth > MaxDepth)
                        throw new HoconException($"the object with the key {key} contains itself, or is nested more than {MaxDepth} deep");
                    if (Build(Merge(same.SelectMany(one => one.Value)), depth + 1) is { } value)
                        fields.Items[key] = value;
                }

                return Of(fields);
            default:
                return null;
        }
    }

    /// <summary>All assignments to a key of an object, earliest first.</summary>
    private static IEnumerable<HoconNode> Assignments(List<HoconNode> layers, string key) =>
        layers.OfType<HoconFields>().Reverse().SelectMany(layer => layer.Fields.GetValueOrDefault(key) ?? []);

    /// <summary>The layers of a key with these assignments. A value that is not an object hides all earlier ones.</summary>
    private List<HoconNode> Merge(IEnumerable<HoconNode> assignments)
    {
        var layers = new List<HoconNode>();
        var latestFirst = assignments.Select(Visit).Reverse().SelectMany(Evaluate).Select(Visit);
        foreach (var layer in latestFirst.Distinct<HoconNode>(ReferenceEqualityComparer.Instance))
        {
            if (layer is not HoconFields)
                return layers.Count == 0 ? [layer] : layers;
            layers.Add(layer);
        }

        return layers;
    }

    /// <summary>The layers of one value; none if it is unset.</summary>
    private List<HoconNode> Evaluate(HoconNode node)
    {
        if (node is HoconText or HoconFields or HoconNull)
            return [node];
        if (_evaluated.TryGetValue(node, out var layers))
            return layers;
        if (!_evaluating.Add(node))
            return [];
        Spend(1);
        layers = node switch
        {
            HoconItems list => [new HoconItems([.. list.Items.Where(item => Evaluate(item).Count > 0)])],
            HoconParts parts => Join(parts),
            HoconReference reference => Substitute(reference),
            HoconEarlier => Find(_places[node].Root, _places[node].Path) is var earlier and not [HoconNull] ? earlier : [],
            _ => throw new InvalidOperationException($"{node} has no value"),
        };
        _evaluating.Remove(node);
        return _evaluated[node] = layers;
    }

    private List<HoconNode> Substitute(HoconReference reference)
    {
        List<HoconNode> unset = [];
        foreach (var path in reference.Paths().SelectMany(path => (string[][])[path, Respelled(path)]))
        {
            Substituted?.Add(string.Join('.', path));
            var found = Find(text, path);
            if (found is [] or [HoconNull] && HoconLeaf.Find(defaults, path) is { } standard)
                return [NodeOf(standard)];
            if (found is [HoconNull])
                unset = found;
            else if (found.Count > 0)
                return found;
        }

        // Unlike in the specification, null counts as unset here, because the paths of existing settings files depend on that.
        if (variable(reference.Path.Trim('"')) is { } set)
            return [new HoconText(set.Trim())];
        return reference.IsOptional ? []
            : unset.Count > 0 ? unset
            : throw new HoconException($"${{{reference.Path}}} in line {reference.Line} is neither a key nor set in the environment; "
                + $"${{?{reference.Path}}} may be unset");
    }

    /// <summary>The path as the defaults spell it, like the keys of the text. A single name may be an environment variable.</summary>
    private string[] Respelled(string[] path) => path.Length == 1 ? path : path.Aggregate(
        Array.Empty<string>(), (known, key) => [.. known, EnvironmentKeys.Find(key, HoconLeaf.KeysIn(defaults, known)) ?? key]);

    /// <summary>The layers of a path. A self-reference (<c>path = ${path}:more</c>) sees only the assignments before its own.</summary>
    private List<HoconNode> Find(HoconNode root, string[] path)
    {
        var layers = Evaluate(root);
        for (var length = 1; length <= path.Length; length++)
        {
            var here = path[..length];
            layers = Merge(Assignments(layers, here[^1]).TakeWhile(node => !IsEvaluatedAt(node, here)));
        }

        return layers;
    }

    private bool IsEvaluatedAt(HoconNode node, string[] path) =>
        _evaluating.Contains(node) && _places[node].Path.SequenceEqual(path, StringComparer.Ordinal);

    private List<HoconNode> Join(HoconParts parts)
    {
        var solid = parts.Parts.Where(part => part is not HoconText { IsBlank: true }).ToList();
        var values = solid.SelectMany(Evaluate).Select(Visit).ToList();
        if (values.TrueForAll(value => value is HoconFields))
            return Merge(solid);
        Spend(values.Sum(value => (long?)(value as HoconItems)?.Items.Count ?? (value as HoconText)?.Text.Length ?? 0));
        if (values.TrueForAll(value => value is HoconItems))
            return [new HoconItems([.. values.Cast<HoconItems>().SelectMany(list => list.Items)])];
        return values.TrueForAll(value => value is HoconText or HoconNull)
            ? [new HoconText(string.Concat(parts.Parts.SelectMany(Evaluate).Select(value => (value as HoconText)?.Text ?? "null")))]
            : throw new HoconException(
                $"the value in line {parts.Line} mixes different kinds of values; allowed: only text, only lists or only objects");
    }

    private static HoconNode NodeOf(HoconValue value)
    {
        if (!value.IsObject())
            return value.IsArray() ? new HoconItems([.. value.GetArray().Select(NodeOf)]) : new HoconText(value.GetString() ?? "");
        var fields = new HoconFields();
        foreach (var (key, inner) in value.GetObject().Items)
            fields.Add([key], NodeOf(inner));
        return fields;
    }

    private HoconNode Visit(HoconNode node) =>
        ++_steps <= MaxSteps ? node : throw new HoconException("it has too many substitutions or += for its size");

    private void Spend(long size)
    {
        if ((_size += size) > MaxSize || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new HoconException("its substitutions are too large, or nested too deeply");
    }
}
