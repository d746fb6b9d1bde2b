using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Follows the fields of state machines into the project's helper classes, and finds state that is not replicated.</summary>
internal sealed class HelperRule
{
    public static readonly DiagnosticDescriptor Unreplicated = Rules.Rule(
        15, "Unreplicated state", "is not replicated: keep all that changes in tables, declared in instance fields of the state machine");

    private readonly ConcurrentQueue<(INamedTypeSymbol Holder, string Name, Location Place)> _writes = new();

    /// <summary>The state machine, and the project's types whose objects it can reach through fields.</summary>
    public static List<INamedTypeSymbol> HeldBy(INamedTypeSymbol machine, ILookup<ISymbol?, INamedTypeSymbol> subtypes)
    {
        var held = new List<INamedTypeSymbol> { machine };
        for (var i = 0; i < held.Count; i++)
        {
            var declared = held[i].GetMembers().OfType<IFieldSymbol>().SelectMany(field => PartsOf(field.Type)).Where(IsInSource);
            var next = declared.SelectMany(type => subtypes[type].Prepend(type)).Concat(PartsOf(held[i].BaseType).Where(IsInSource));
            held.AddRange([.. next.Except<INamedTypeSymbol>(held, SymbolEqualityComparer.Default)]);
        }

        return held;
    }

    /// <summary>Notes what a declaration does not show: where a table is created, and whether a captured variable changes.</summary>
    public void Add(IOperation operation, ISymbol owner)
    {
        var place = operation.Syntax;
        if (operation is IObjectCreationOperation && Rules.IsTable(operation.Type) && MemberSetTo(operation, owner) is { } member
            && (member.IsStatic || !Rules.IsTyped(member.ContainingType)))
        {
            _writes.Enqueue((member.ContainingType.OriginalDefinition, $"The table in {Rules.NameOf(member)}", place.GetLocation()));
        }

        if (operation is IDelegateCreationOperation function && MemberSetTo(function, owner) is { } holder
            && Mutations.CapturesChangedBy(function).FirstOrDefault() is { } variable)
        {
            _writes.Enqueue(
                (holder.ContainingType.OriginalDefinition, $"A change of {variable.Name} in {Rules.NameOf(holder)}", place.GetLocation()));
        }

        foreach (var target in owner is IMethodSymbol { MethodKind: not MethodKind.Constructor } ? Mutations.AssignedBy(operation) : [])
        {
            if (target is IParameterReferenceOperation { Parameter: { ContainingSymbol.Name: ".ctor" } parameter })
                _writes.Enqueue((owner.ContainingType, $"A change of {Rules.NameOf(parameter)}", place.GetLocation()));
        }
    }

    public IEnumerable<(string Name, Location Place)> FindIn(INamedTypeSymbol held) => held.GetMembers().OfType<IFieldSymbol>()
        .Where(CanChange)
        .Select(field => ($"A change of {held.Name}.{NameOf(field)}", field.Locations.Concat(held.Locations).First()))
        .Concat(_writes.Where(one => SymbolEqualityComparer.Default.Equals(one.Holder, held)).Select(one => (one.Name, one.Place)));

    private static string NameOf(IFieldSymbol field) => field.Name.TrimStart('<').Split('>')[0];

    private static bool IsInSource(INamedTypeSymbol type) => !type.IsTupleType && type.Locations.Any(place => place.IsInSource);

    private static ISymbol? MemberSetTo(IOperation value, ISymbol owner) => value.Parent switch
    {
        IConversionOperation conversion => MemberSetTo(conversion, owner),
        IFieldInitializerOperation or IPropertyInitializerOperation => owner,
        IAssignmentOperation assignment => Rules.MemberOf(assignment.Target),
        _ => null,
    };

    // Tables, loggers and delegates hold no objects of their type arguments.
    private static IEnumerable<INamedTypeSymbol> PartsOf(ITypeSymbol? type) => type switch
    {
        IArrayTypeSymbol array => PartsOf(array.ElementType),
        INamedTypeSymbol named when named is { IsTupleType: true } or { Name: "Nullable" or "Lazy" }
            || (named.AllInterfaces.Any(one => one.Name == "IEnumerable") && Rules.NamespaceOf(named).Split('.')[0] == "System") =>
            named.TypeArguments.SelectMany(PartsOf),
        INamedTypeSymbol named => [named.OriginalDefinition],
        _ => [],
    };

    // The field of a captured parameter, <name>P, is never read-only. A struct can change only if the field that holds it can.
    private static bool CanChange(IFieldSymbol field) => !field.IsStatic && (Mutations.IsMutableCollection(field.Type)
        || (field is { IsReadOnly: false, ContainingType.IsValueType: false } && !field.Name.EndsWith(">P", StringComparison.Ordinal)));
}
