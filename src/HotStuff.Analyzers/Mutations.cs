using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds what an operation changes. A collection that is only read is a constant, so its declaration does not tell.</summary>
internal static class Mutations
{
    private static readonly HashSet<string> Mutators =
    [
        "Add", "AddAfter", "AddBefore", "AddFirst", "AddLast", "AddOrUpdate", "AddRange", "And", "Append", "AppendFormat", "AppendJoin",
        "AppendLine", "Clear", "CreateEntry", "Dequeue", "DequeueEnqueue", "Enqueue", "EnqueueDequeue", "EnqueueRange", "ExceptWith",
        "Fill", "GetOrAdd", "GetOrCreate", "GetValueRefOrAddDefault", "Insert", "InsertRange", "IntersectWith", "Move", "Not", "Or", "Pop",
        "Push", "PushRange", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange", "RemoveWhere", "Replace",
        "Reverse", "Set", "SetAll", "SetAt", "SetValue", "Sort", "SymmetricExceptWith", "Take", "TryAdd", "TryDequeue", "TryPop",
        "TryPopRange", "TryRemove", "TryTake", "TryUpdate", "UnionWith", "Xor",
    ];

    // A search of the body for each use of a local would take quadratic time.
    private static readonly ConditionalWeakTable<IOperation, ILookup<ISymbol?, IVariableDeclaratorOperation>> Aliases = new();

    /// <summary>The variables, members and elements to which the operation may assign.</summary>
    public static IEnumerable<IOperation> AssignedBy(IOperation operation) => operation switch
    {
        IAssignmentOperation assignment => PartsOf(assignment.Target),
        IIncrementOrDecrementOperation step => [step.Target],
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => [argument.Value],
        _ => [],
    };

    /// <summary>What the operation changes, and all that holds it: for <c>a.B[0].Add(1)</c>, the element, B and a.</summary>
    public static IEnumerable<IOperation> ChangedBy(IOperation operation) =>
        (operation is IInvocationOperation call ? ChangedByCall(call) : AssignedBy(operation)).SelectMany(WithHolders);

    /// <summary>The static member that the operation changes, unless a static constructor is still filling it.</summary>
    public static ISymbol? StaticChangedBy(IOperation operation) =>
        AssignedBy(operation).Concat(ChangedBy(operation)).OfType<IMemberReferenceOperation>().FirstOrDefault(one => one.Member.IsStatic)
            is { } changed
        && operation.SemanticModel?.GetEnclosingSymbol(operation.Syntax.SpanStart)
            is not IMethodSymbol { MethodKind: MethodKind.StaticConstructor }
            ? changed.Member
            : null;

    /// <summary>The variables from outside a lambda or local function that it changes.</summary>
    public static IEnumerable<ISymbol> CapturesChangedBy(IDelegateCreationOperation creation)
    {
        var function = creation.Target is IMethodReferenceOperation reference
            ? RootOf(creation).Descendants().OfType<ILocalFunctionOperation>()
                .FirstOrDefault(local => AreSame(local.Symbol, reference.Method))
            : creation.Target;
        return function is null
            ? []
            : function.Descendants().SelectMany(ChangedBy).Select(VariableOf).OfType<ISymbol>()
                .Where(variable => variable.Locations.Any(place => !function.Syntax.Span.Contains(place.SourceSpan)));
    }

    /// <summary>Agrees with the check at a replica's start, in HeldObjects.</summary>
    public static bool IsMutableCollection(ITypeSymbol type) =>
        type is IArrayTypeSymbol || Rules.WithBases(type as INamedTypeSymbol).Any(one => (Rules.NamespaceOf(one), one.Name) switch
        {
            ("System.Text", "StringBuilder") or ("System", "Array") => true,
            ("System.Collections.Generic", "ICollection" or "IList" or "ISet" or "IDictionary") => true,
            ("System.Collections" or "System.Collections.Generic" or "System.Collections.Concurrent", _)
                when one.TypeKind == TypeKind.Class && one.AllInterfaces.Any(contract => contract.Name == "IEnumerable") => true,
            ("Microsoft.Extensions.Caching.Memory", "MemoryCache" or "IMemoryCache") => true,
            var (space, _) => space.Split('.')[0] == "System" && one.TypeKind == TypeKind.Class && one.GetMembers("Clear").Any(clear =>
                clear is IMethodSymbol { DeclaredAccessibility: Accessibility.Public, ReturnsVoid: true, Parameters.Length: 0 }),
        });

    private static IEnumerable<IOperation> PartsOf(IOperation target) =>
        target is ITupleOperation tuple ? tuple.Elements.SelectMany(PartsOf) : [target];

    // LINQ's Append and Reverse return new sequences, and so may a user's methods of such names.
    private static IEnumerable<IOperation> ChangedByCall(IInvocationOperation call)
    {
        var method = call.TargetMethod;
        var space = Rules.NamespaceOf(method.ContainingType);
        if (!Mutators.Contains(method.Name) || space == "System.Linq" || space.Split('.')[0] is not ("System" or "Microsoft"))
            return [];
        var first = call.Arguments.FirstOrDefault(argument => argument.Parameter?.Ordinal == 0);
        var (type, subject) = method.IsStatic ? (first?.Parameter!.Type, first?.Value) : (method.ContainingType, call.Instance);
        return subject is not null && IsMutableCollection(type!) ? [subject] : [];
    }

    private static IEnumerable<IOperation> WithHolders(IOperation? value) => value switch
    {
        null => [],
        IConversionOperation { OperatorMethod: null } conversion => WithHolders(conversion.Operand),
        IConditionalAccessInstanceOperation => WithHolders(TestedFor(value)),
        IArrayElementReferenceOperation element => WithHolders(element.ArrayReference),
        IPropertyReferenceOperation property when MayReturnCopy(property) => [],
        IMemberReferenceOperation member => WithHolders(member.Instance).Prepend(value),
        ILocalReferenceOperation local => WithHolders(AliasedBy(local)).Prepend(value),
        _ => [value],
    };

    private static IOperation? TestedFor(IOperation part) => part.Parent switch
    {
        IConditionalAccessOperation access when access.WhenNotNull == part => access.Operation,
        var parent => parent is null ? null : TestedFor(parent),
    };

    // The instance properties of other assemblies, such as Lazy's Value, are taken to return what they hold.
    private static bool MayReturnCopy(IPropertyReferenceOperation reference) =>
        reference.Property is { SetMethod: null } or { IsStatic: true }
        && (reference.Property.IsStatic || reference.Property.Locations.Any(place => place.IsInSource))
        && !reference.Property.ContainingType.GetMembers().OfType<IFieldSymbol>()
            .Any(field => AreSame(field.AssociatedSymbol, reference.Property));

    /// <summary>The value for which a local is only another name.</summary>
    private static IOperation? AliasedBy(ILocalReferenceOperation use) =>
        Aliases.GetValue(RootOf(use), AliasesIn)[use.Local].FirstOrDefault(one => one.Syntax.Span.End <= use.Syntax.SpanStart)
            ?.Initializer?.Value;

    private static ILookup<ISymbol?, IVariableDeclaratorOperation> AliasesIn(IOperation body)
    {
        var assigned = new HashSet<ISymbol?>(body.Descendants().SelectMany(AssignedBy).Select(VariableOf), SymbolEqualityComparer.Default);
        return body.Descendants().OfType<IVariableDeclaratorOperation>()
            .Where(one => one.Symbol.IsRef || (one.Symbol.Type.IsReferenceType && !assigned.Contains(one.Symbol)))
            .ToLookup(one => (ISymbol?)one.Symbol, SymbolEqualityComparer.Default);
    }

    private static ISymbol? VariableOf(IOperation operation) =>
        (ISymbol?)(operation as ILocalReferenceOperation)?.Local ?? (operation as IParameterReferenceOperation)?.Parameter;

    private static IOperation RootOf(IOperation part) => part.Parent is { } parent ? RootOf(parent) : part;

    private static bool AreSame(ISymbol? one, ISymbol other) => SymbolEqualityComparer.Default.Equals(one, other);
}
