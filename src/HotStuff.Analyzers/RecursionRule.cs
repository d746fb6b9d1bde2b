using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds cycles of calls in a project. Accessors, local functions and delegate variables count as methods.</summary>
internal sealed class RecursionRule
{
    public static readonly DiagnosticDescriptor Recursion = Rules.Rule(
        18,
        "Recursion",
        "can call itself, and a stack overflow ends the process of every replica: use a loop with a limit",
        DiagnosticSeverity.Warning);

    private readonly ConcurrentQueue<Call> _calls = new();
    private readonly ConcurrentDictionary<ISymbol, ConcurrentQueue<ISymbol>> _overrides = new(SymbolEqualityComparer.Default);
    private Cycles? _cycles;

    /// <summary>Records the call that an operation makes; null if it calls nothing in the project.</summary>
    public Call? Add(IOperation operation, ISymbol owner)
    {
        if (operation.Parent is INameOfOperation || TargetOf(operation) is not { } target || !target.Locations.Any(one => one.IsInSource))
            return null;
        var instance = (operation as IInvocationOperation)?.Instance ?? (operation as IMemberReferenceOperation)?.Instance;
        var isOfBase = instance is IInstanceReferenceOperation && instance.Syntax.ToString() == "base";
        var call = new Call(DefinitionOf(CallerOf(operation) ?? owner), DefinitionOf(target), !isOfBase, operation.Syntax.GetLocation());
        _calls.Enqueue(call);
        return call;
    }

    public void AddOverride(ISymbol declared, ISymbol implementation)
    {
        // An interface's default implementation implements itself.
        if (!SymbolEqualityComparer.Default.Equals(DefinitionOf(declared), DefinitionOf(implementation)))
            _overrides.GetOrAdd(DefinitionOf(declared), _ => new()).Enqueue(DefinitionOf(implementation));
    }

    /// <summary>Whether the call can lead back to its caller. Ask only after all calls and overrides were added.</summary>
    public bool IsRecursive(Call call)
    {
        var cycles = _cycles ??= new Cycles([.. _calls.SelectMany(TargetsOf, (one, target) => (one.Caller, target))]);
        return TargetsOf(call).Any(target => cycles.Contain(call.Caller, target));
    }

    private static ISymbol DefinitionOf(ISymbol symbol) =>
        (symbol.OriginalDefinition as IMethodSymbol)?.PartialDefinitionPart ?? symbol.OriginalDefinition;

    private static ISymbol? TargetOf(IOperation operation)
    {
        var isAssigned = operation.Parent is ISimpleAssignmentOperation assignment && assignment.Target == operation;
        return operation is IPropertyReferenceOperation { Property: var property } ? isAssigned ? property.SetMethod : property.GetMethod
            : isAssigned ? null
            : DelegateIn(operation) ?? Rules.MemberOf(operation) as IMethodSymbol;
    }

    private static ISymbol? DelegateIn(IOperation variable) => variable.Type?.TypeKind == TypeKind.Delegate
        ? (variable as ILocalReferenceOperation)?.Local ?? (ISymbol?)(variable as IFieldReferenceOperation)?.Field
        : null;

    // Any other lambda counts as a part of the method around it.
    private static ISymbol? CallerOf(IOperation operation)
    {
        for (var outer = operation.Parent; outer is not null; outer = outer.Parent)
        {
            if (outer is ILocalFunctionOperation function)
                return function.Symbol;
            if (outer is IDelegateCreationOperation { Parent: ISimpleAssignmentOperation set } && DelegateIn(set.Target) is { } variable)
                return variable;
        }

        return null;
    }

    private IEnumerable<ISymbol> TargetsOf(Call call) => call.IsVirtual ? WithOverrides(call.Target) : [call.Target];

    private IEnumerable<ISymbol> WithOverrides(ISymbol method) =>
        _overrides.TryGetValue(method, out var overrides) ? overrides.SelectMany(WithOverrides).Prepend(method) : [method];

    public sealed class Call(ISymbol caller, ISymbol target, bool isVirtual, Location place)
    {
        public ISymbol Caller => caller;

        public ISymbol Target => target;

        public bool IsVirtual => isVirtual;

        public Location Place => place;

        public string Name => Rules.NameOf((caller as IMethodSymbol)?.AssociatedSymbol ?? caller);
    }
}
