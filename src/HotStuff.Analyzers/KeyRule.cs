using Microsoft.CodeAnalysis;

namespace HotStuff.Analyzers;

/// <summary>Finds keys that differ in C#, but are stored alike, because only the parameters of a key's constructor are stored.</summary>
internal static class KeyRule
{
    public static readonly DiagnosticDescriptor Collision = Rules.Rule(
        17, "Colliding keys", "is not stored in a key, so different keys select the same row: use a sealed record without a base record");

    private const int MaxDepth = 4;

    /// <summary>The parts of a tuple or record; none for other keys.</summary>
    public static List<(string Name, ITypeSymbol Type)> PartsOf(ITypeSymbol key) => key switch
    {
        INamedTypeSymbol { Name: "Nullable", Arity: 1 } nullable => PartsOf(nullable.TypeArguments[0]),
        INamedTypeSymbol { IsTupleType: true } tuple => [.. tuple.TupleElements.Select(part => (part.Name, part.Type))],
        INamedTypeSymbol record when record.InstanceConstructors.Where(TakesParts).ToList() is { Count: 1 } constructors =>
            [.. constructors[0].Parameters.Select(part => (part.Name, part.Type))],
        _ => [],
    };

    /// <summary>What the keys of a table or index lose; null if nothing, or if the field has another type.</summary>
    public static string? Check(IFieldSymbol field, ILookup<ISymbol?, INamedTypeSymbol> subtypes) =>
        field.Type is INamedTypeSymbol { Name: "Table" or "TableIndex", Arity: 2 } type && Rules.NamespaceOf(type) == "HotStuff.Typed"
            ? LossIn(type.TypeArguments[0], subtypes, depth: 0)
            : null;

    private static bool TakesParts(IMethodSymbol constructor) =>
        constructor is { DeclaredAccessibility: Accessibility.Public, Parameters.IsEmpty: false };

    private static string? LossIn(ITypeSymbol key, ILookup<ISymbol?, INamedTypeSymbol> subtypes, int depth)
    {
        if (depth == MaxDepth || PartsOf(key) is not { Count: > 0 } parts)
            return null;
        if (subtypes[key.OriginalDefinition].OrderBy(one => one.Name, StringComparer.Ordinal).FirstOrDefault() is { } subtype)
            return $"The subtype {subtype.Name} of {key.Name}";
        var inherited = Rules.WithBases(key.BaseType).SelectMany(one => one.GetMembers()).OfType<IPropertySymbol>().FirstOrDefault(one =>
            one is { IsStatic: false, SetMethod: not null }
            && !parts.Exists(part => part.Name.Equals(one.Name, StringComparison.OrdinalIgnoreCase)));
        return inherited is not null
            ? Rules.NameOf(inherited)
            : parts.Select(part => LossIn(part.Type, subtypes, depth + 1)).FirstOrDefault(loss => loss is not null);
    }
}
