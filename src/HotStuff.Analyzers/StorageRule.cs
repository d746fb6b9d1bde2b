using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds the members of one state machine's rows, requests and results that JSON cannot rebuild.</summary>
internal sealed class StorageRule
{
    public static readonly DiagnosticDescriptor Lossy = Rules.Rule(13, "Value that is not read back the same");

    // A generic record can contain ever larger instances of itself.
    private const int MaxDepth = 16;

    private static readonly string[] KnownInterfaces =
    [
        "IEnumerable", "IReadOnlyCollection", "IReadOnlyList", "ICollection", "IList", "ISet", "IDictionary", "IReadOnlyDictionary",
    ];

    private readonly HashSet<ITypeSymbol> _seen = new(SymbolEqualityComparer.Default);
    private readonly Dictionary<ITypeSymbol, string> _membersOfRows = new(SymbolEqualityComparer.Default);
    private (ISymbol Symbol, bool IsRow) _root;

    public StorageRule(INamedTypeSymbol machine)
    {
        foreach (var field in MembersOf(machine).OfType<IFieldSymbol>())
        {
            if (field.Type is INamedTypeSymbol table && Rules.IsTable(table))
                VisitRoot(field, table.TypeArguments[1], $"A row of {(field.AssociatedSymbol ?? field).Name}");
        }

        foreach (var method in MembersOf(machine).OfType<IMethodSymbol>())
        {
            if (method is not { Name: "Apply" or "Query", DeclaredAccessibility: Accessibility.Public, Parameters.Length: 1 })
                continue;
            var request = method.Parameters[0].Type;
            VisitRoot(method, request, request.Name);
            VisitRoot(method, method.ReturnType, $"The result of {request.Name}");
        }
    }

    /// <summary>Each problem, with the table or method that uses the type.</summary>
    public List<(ISymbol User, string Message)> Findings { get; } = [];

    /// <summary>The type of the collection to which an operation gives a custom comparer; null for other operations.</summary>
    public static ITypeSymbol? WithComparer(IOperation operation)
    {
        if (operation is not IArgumentOperation { Parameter.Type.Name: "IComparer" or "IEqualityComparer", Parent.Type: { } type } argument)
            return null;
        var comparer = argument.Value is IConversionOperation conversion ? conversion.Operand : argument.Value;
        var isUsual = comparer.ConstantValue.HasValue || (Rules.MemberOf(comparer) is { } member && IsOfFramework(member.ContainingType)
            && member.Name is "Default" or "Ordinal" or "Comparer" or "KeyComparer");
        var collection = type is { Name: "Builder", ContainingType: { } built } ? built : type;
        return isUsual || (collection.GetMembers("Comparer").IsEmpty && collection.GetMembers("KeyComparer").IsEmpty) ? null : collection;
    }

    /// <summary>The message for a collection with a custom comparer; null if no row has one of its type.</summary>
    public string? LostComparerOf(ITypeSymbol collection) => _membersOfRows.TryGetValue(collection, out var name)
        ? $"{name} would lose this comparer: use the default one or StringComparer.Ordinal, or set it in the record's constructor"
        : null;

    private static bool IsOfFramework(ITypeSymbol type) => $"{Rules.NamespaceOf(type)}.".StartsWith("System.", StringComparison.Ordinal);

    private static IEnumerable<ISymbol> MembersOf(INamedTypeSymbol type) =>
        Rules.WithBases(type).Where(one => !IsOfFramework(one)).SelectMany(one => one.GetMembers());

    private static IEnumerable<AttributeData> Attributes(ISymbol symbol, string name) =>
        symbol.GetAttributes().Where(attribute => attribute.AttributeClass?.Name == $"{name}Attribute");

    private static ITypeSymbol TypeOf(ISymbol member) => member is IFieldSymbol field ? field.Type : ((IPropertySymbol)member).Type;

    private static bool IsSettable(ISymbol member) => member is IFieldSymbol or IPropertySymbol { SetMethod: not null };

    private static bool Binds(IParameterSymbol parameter, ISymbol member) =>
        string.Equals(parameter.Name, member.Name, StringComparison.OrdinalIgnoreCase)
        && SymbolEqualityComparer.Default.Equals(parameter.Type, TypeOf(member));

    private static List<ISymbol> DataOf(INamedTypeSymbol type) =>
    [
        .. MembersOf(type).Where(member => member is IFieldSymbol or IPropertySymbol { IsIndexer: false } && !member.IsStatic
            && (member.DeclaredAccessibility == Accessibility.Public || Attributes(member, "JsonInclude").Any())),
    ];

    /// <summary>The constructor that System.Text.Json calls.</summary>
    private static IMethodSymbol? ConstructorOf(INamedTypeSymbol type)
    {
        var open = type.InstanceConstructors.Where(one => one.DeclaredAccessibility == Accessibility.Public).ToList();
        return type.IsAbstract ? null
            : type.InstanceConstructors.FirstOrDefault(one => Attributes(one, "JsonConstructor").Any())
                ?? open.Find(one => one.Parameters.IsEmpty) ?? (open.Count == 1 ? open[0] : null);
    }

    private static bool CanBeFilled(INamedTypeSymbol type) =>
        Rules.NamespaceOf(type) == "System.Collections.Immutable" ? type.ContainingType is null
        : type.TypeKind == TypeKind.Interface ? IsOfFramework(type) && KnownInterfaces.Contains(type.Name)
        : type.Name != "ArraySegment" && ConstructorOf(type) is { Parameters.IsEmpty: true }
            && (type.AllInterfaces.Any(one => one is { Name: "ICollection", Arity: 1 })
                || Rules.WithBases(type).Any(one => one.Name is "Queue" or "ConcurrentQueue"));

    private static bool IsComparable(ITypeSymbol type) => type is not INamedTypeSymbol named || (
        named is { IsTupleType: true } or { Name: "Nullable" }
            ? named.TypeArguments.All(IsComparable)
            : named.AllInterfaces.Any(one => one.Name == "IComparable"));

    /// <summary>Whether [JsonIgnore] omits a null or zero that is then read as another value, or missed by the constructor.</summary>
    private static bool LosesDefault(ISymbol member, IParameterSymbol? parameter)
    {
        // The numbers are WhenWritingDefault and WhenWritingNull.
        if (!Attributes(member, "JsonIgnore").SelectMany(one => one.NamedArguments).Any(condition => condition.Value.Value is 2 or 3))
            return false;
        if (parameter is null)
        {
            return member.DeclaringSyntaxReferences.SelectMany(place => place.GetSyntax().ChildNodes()).Select(node => node.GetFirstToken())
                .Any(token => token.Text == "=" && token.GetNextToken().Text is not ("null" or "default" or "0" or "false"));
        }

        return parameter.HasExplicitDefaultValue
            ? parameter.ExplicitDefaultValue is not (null or false or 0 or 0L or 0U or 0UL or 0d or 0f or 0m or (byte)0 or (short)0)
            : parameter.NullableAnnotation == NullableAnnotation.NotAnnotated;
    }

    private void Add(string message) => Findings.Add((_root.Symbol, message));

    private void VisitRoot(ISymbol user, ITypeSymbol type, string name)
    {
        _root = (user, user is IFieldSymbol);
        Visit(type, name, depth: 0);
    }

    private void Visit(ITypeSymbol type, string name, int depth, bool mayRestoreComparer = false)
    {
        if (_root.IsRow && !mayRestoreComparer && !_membersOfRows.ContainsKey(type))
            _membersOfRows.Add(type, name);
        if (depth > MaxDepth || !_seen.Add(type) || type.SpecialType == SpecialType.System_String
            || Attributes(type, "JsonConverter").Any() || Rules.NamespaceOf(type) == "System.Text.Json.Nodes")
        {
            return;
        }

        if (type is IArrayTypeSymbol array)
            Visit(array.ElementType, name, depth + 1);
        if (type is not INamedTypeSymbol { TypeKind: not TypeKind.Error } named)
            return;
        if (named.AllInterfaces.Any(one => one.SpecialType == SpecialType.System_Collections_IEnumerable))
            VisitCollection(named, name, depth + 1);
        else if (IsOfFramework(named) && named.Name == "Uri")
            Add($"{name} is a Uri, and versions of .NET differ in which URIs they read: use string");
        else if (IsOfFramework(named))
            named.TypeArguments.ToList().ForEach(part => Visit(part, name, depth + 1));
        else
            VisitRecord(named, depth + 1);
    }

    private void VisitCollection(INamedTypeSymbol type, string name, int depth)
    {
        if (!CanBeFilled(type))
            Add($"{name} cannot be read back as {type.Name}: use ImmutableArray, byte[], or an immutable sorted collection");
        else if (IsOfFramework(type) && type.Name.Contains("Sorted") && type.Arity > 0 && !IsComparable(type.TypeArguments[0]))
            Add($"{name} cannot be sorted when it is read back: let {type.TypeArguments[0].Name} implement IComparable");
        else if (DataOf(type).Find(IsSettable) is { } lost)
            Add($"{type.Name}.{lost.Name} would be lost, because only the elements of a collection are stored: move it to a record");
        else if (type.AllInterfaces.Prepend(type).FirstOrDefault(one => one is { Name: "IEnumerable", Arity: 1 }) is { } sequence)
            Visit(sequence.TypeArguments[0], name, depth);
    }

    private void VisitRecord(INamedTypeSymbol type, int depth)
    {
        var (members, parameters) = (DataOf(type), ConstructorOf(type)?.Parameters.ToList() ?? []);
        if (parameters.Find(parameter => !members.Exists(member => Binds(parameter, member))) is { } unbound)
            Add($"{type.Name} cannot be read back: its constructor's parameter {unbound.Name} needs a property of the same name and type");
        foreach (var member in members.Where(member => !Attributes(member, "JsonIgnore").Any(always => always.NamedArguments.IsEmpty)))
        {
            var (name, parameter) = ($"{type.Name}.{member.Name}", parameters.Find(one => Binds(one, member)));
            if (parameter is null && !IsSettable(member))
                continue;
            if (LosesDefault(member, parameter))
                Add($"{name} is not read back if [JsonIgnore] omits it: remove the attribute");
            // A positional record's property is declared by its parameter, unless the record has code for it.
            Visit(TypeOf(member), name, depth, mayRestoreComparer: parameter?.Locations.SequenceEqual(member.Locations) == false);
        }

        foreach (var subtype in Attributes(type, "JsonDerivedType").Select(one => one.ConstructorArguments))
        {
            if (subtype.FirstOrDefault().Value is not ITypeSymbol derived)
                continue;
            if (subtype.Length == 1 && !SymbolEqualityComparer.Default.Equals(derived, type))
                Add($"{derived.Name} would be read back as {type.Name}: give it a discriminator in [JsonDerivedType]");
            Visit(derived, derived.Name, depth);
        }
    }
}
