using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Finding = (Microsoft.CodeAnalysis.DiagnosticDescriptor Rule, string Name, Microsoft.CodeAnalysis.Location Place);

namespace HotStuff.Analyzers;

/// <summary>Finds clocks, random numbers, I/O and the like in state machines, and in the project's members that they use.</summary>
/// <remarks>
/// Findings in a state machine's own members are reported at once, so that editors show them. Findings in other code need the call graph
/// of the whole project, which only a build has.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor[] AllRules =
    [
        .. Rules.All, .. PlatformRules.All, StorageRule.Lossy, SettingsRule.Settings, HelperRule.Unreplicated, RangeRule.WrongRange,
        KeyRule.Collision, RecursionRule.Recursion, BacktrackingRule.Backtracking, TimerRule.Undeclared, ZoneRule.Zone,
    ];

    private static readonly DiagnosticDescriptor[] Inputs = [Rules.Clock, Rules.Random, Rules.Outside, SettingsRule.Settings];

    private static readonly Dictionary<DiagnosticDescriptor, DiagnosticDescriptor> AtEnd = AllRules.ToDictionary(rule => rule, TagForEnd);

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = AllRules.Concat(AtEnd.Values).ToImmutableArray();

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("HotStuff.StateMachine.IStateMachine") is not { } machine)
                return;
            var project = new Project(machine);
            start.RegisterOperationBlockAction(project.AddBody);
            start.RegisterSymbolAction(project.AddType, SymbolKind.NamedType);
            start.RegisterCompilationEndAction(project.Report);
        });
    }

    // The tag tells editors to keep a build's findings, which their own analysis does not repeat.
    private static DiagnosticDescriptor TagForEnd(DiagnosticDescriptor rule) => new(
        rule.Id,
        rule.Title,
        rule.MessageFormat,
        rule.Category,
        rule.DefaultSeverity,
        rule.IsEnabledByDefault,
        customTags: WellKnownDiagnosticTags.CompilationEnd);

    private sealed class Project(INamedTypeSymbol machine)
    {
        private readonly ConcurrentDictionary<ISymbol, Member> _members = new(SymbolEqualityComparer.Default);
        private readonly ConcurrentQueue<INamedTypeSymbol> _types = new();
        private readonly RecursionRule _recursion = new();
        private readonly HelperRule _helpers = new();

        public void AddBody(OperationBlockAnalysisContext body)
        {
            var member = Of(body.OwningSymbol);
            var owner = body.OwningSymbol.ContainingType;
            foreach (var operation in body.OperationBlocks.SelectMany(block => block.DescendantsAndSelf()))
            {
                if (Check(operation) is var (rule, name))
                {
                    var place = operation.Syntax.GetLocation();
                    if (owner is not null && IsMachine(owner))
                        body.ReportDiagnostic(Diagnostic.Create(rule, place, name));
                    else
                        member.Findings.Enqueue((rule, name, place));
                }

                if (operation is IObjectCreationOperation { Type: INamedTypeSymbol created } creation && Rules.IsTyped(created))
                    CheckArguments(body, creation);
                _helpers.Add(operation, body.OwningSymbol);
                if (_recursion.Add(operation, body.OwningSymbol) is { } call)
                    member.Calls.Enqueue(call);
                if (StorageRule.WithComparer(operation) is { } collection)
                    member.Comparers.Enqueue((collection, operation.Syntax.GetLocation()));
                if (Rules.MemberOf(operation) is { } used && used.Locations.Any(place => place.IsInSource))
                    member.Uses.Enqueue(used);
            }
        }

        public void AddType(SymbolAnalysisContext context)
        {
            var type = (INamedTypeSymbol)context.Symbol;
            _types.Enqueue(type);
            foreach (var own in type.GetMembers())
            {
                if (own is IMethodSymbol { OverriddenMethod: { } overridden })
                    AddOverride(overridden, own);
                // A record's initializers run with its constructor.
                if (own is IFieldSymbol or IPropertySymbol && !own.IsStatic)
                    type.InstanceConstructors.ToList().ForEach(constructor => Of(constructor).Uses.Enqueue(own));
            }

            foreach (var declared in type.AllInterfaces.SelectMany(contract => contract.GetMembers()))
            {
                if (type.FindImplementationForInterfaceMember(declared) is { } implementation)
                    AddOverride(declared, implementation);
            }

            if (!IsMachine(type))
                return;
            foreach (var field in type.GetMembers().OfType<IFieldSymbol>())
            {
                if (MutableRowOf(field) is { } name)
                    context.ReportDiagnostic(Diagnostic.Create(Rules.Mutable, field.Locations[0], name));
            }

            foreach (var (user, message) in Rules.IsTyped(type) ? new StorageRule(type).Findings : [])
            {
                var place = (SymbolEqualityComparer.Default.Equals(user.ContainingType, type) ? user : type).Locations[0];
                context.ReportDiagnostic(Diagnostic.Create(StorageRule.Lossy, place, message));
            }
        }

        public void Report(CompilationAnalysisContext context)
        {
            var seen = new HashSet<Member>();
            var machines = _types.Where(IsMachine).OrderByDescending(Rules.IsTyped).ToList();
            foreach (var type in machines)
                ReportAll(FindInRules(type, seen));

            var subtypes = _types
                .SelectMany(type => Rules.WithBases(type.BaseType).Concat(type.AllInterfaces), (type, above) => (type, above))
                .ToLookup(pair => (ISymbol?)pair.above.OriginalDefinition, pair => pair.type, SymbolEqualityComparer.Default);
            var held = new HashSet<INamedTypeSymbol>(SymbolEqualityComparer.Default);
            foreach (var type in machines.Where(Rules.IsTyped))
                ReportAll(HelperRule.HeldBy(type, subtypes).Where(held.Add).SelectMany(one => FindInHeld(one, subtypes, seen)));

            void ReportAll(IEnumerable<Finding> findings)
            {
                foreach (var (rule, name, place) in findings)
                    context.ReportDiagnostic(Diagnostic.Create(AtEnd[rule], place, name));
            }
        }

        private static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) => operation.Parent is INameOfOperation
            ? null
            : ZoneRule.Check(operation) ?? Rules.Check(operation) ?? PlatformRules.Check(operation) ?? SettingsRule.Check(operation)
                ?? RangeRule.Check(operation) ?? BacktrackingRule.Check(operation) ?? TimerRule.Check(operation);

        private static string? MutableRowOf(IFieldSymbol field) =>
            field.Type is INamedTypeSymbol table && Rules.IsTable(table)
                && Rules.MutablePartOf(table.TypeArguments[1], new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default)) is { } part
                ? $"{part} in a row"
                : null;

        /// <summary>An override or implementation may run wherever its base or interface member is called.</summary>
        private void AddOverride(ISymbol declared, ISymbol implementation)
        {
            Of(declared).Uses.Enqueue(implementation);
            _recursion.AddOverride(declared, implementation);
        }

        /// <summary>Finds a setting that the host passes to the state machine as a plain value.</summary>
        private static void CheckArguments(OperationBlockAnalysisContext body, IObjectCreationOperation creation)
        {
            foreach (var argument in creation.Arguments)
            {
                if (argument.Descendants().Select(SettingsRule.Check).FirstOrDefault(found => found is not null) is var (rule, name))
                    body.ReportDiagnostic(Diagnostic.Create(rule, argument.Syntax.GetLocation(), name));
            }
        }

        private IEnumerable<Finding> FindInRules(INamedTypeSymbol type, HashSet<Member> seen)
        {
            var storage = new StorageRule(type);
            // Each replica runs a command's initializers when it deserializes the command.
            var commands = type.GetMembers("Apply").OfType<IMethodSymbol>().SelectMany(apply => apply.Parameters);
            foreach (var member in UsedBy(type.GetMembers().Concat(commands.SelectMany(command => command.Type.GetMembers(".ctor"))), seen))
            {
                foreach (var finding in member.Findings)
                    yield return finding;
                foreach (var call in member.Calls.Where(_recursion.IsRecursive))
                    yield return (RecursionRule.Recursion, call.Name, call.Place);
                foreach (var (collection, place) in member.Comparers)
                {
                    if (storage.LostComparerOf(collection) is { } message)
                        yield return (StorageRule.Lossy, message, place);
                }
            }
        }

        private IEnumerable<Finding> FindInHeld(INamedTypeSymbol held, ILookup<ISymbol?, INamedTypeSymbol> subtypes, HashSet<Member> seen)
        {
            foreach (var (name, place) in _helpers.FindIn(held))
                yield return (HelperRule.Unreplicated, name, place);
            foreach (var field in held.GetMembers().OfType<IFieldSymbol>())
            {
                if (KeyRule.Check(field, subtypes) is { } loss)
                    yield return (KeyRule.Collision, loss, field.Locations.Concat(held.Locations).First());
            }

            // The rules do not call the constructor of an injected helper, but use what it has read or built.
            foreach (var (rule, name, place) in UsedBy(held.Constructors, seen).SelectMany(member => member.Findings))
            {
                if (Inputs.Contains(rule))
                    yield return (SettingsRule.Settings, name, place);
                else if (rule.Equals(BacktrackingRule.Backtracking))
                    yield return (rule, name, place);
            }
        }

        /// <summary>The roots and all that they use, except members that were seen before.</summary>
        private IEnumerable<Member> UsedBy(IEnumerable<ISymbol> roots, HashSet<Member> seen)
        {
            var open = new Stack<ISymbol>(roots);
            while (open.Count > 0)
            {
                if (Of(open.Pop()) is var member && !seen.Add(member))
                    continue;
                yield return member;
                foreach (var used in member.Uses)
                    open.Push(used);
            }
        }

        private bool IsMachine(INamedTypeSymbol type) => type.AllInterfaces.Contains(machine, SymbolEqualityComparer.Default);

        /// <summary>Accessors count as their property.</summary>
        private Member Of(ISymbol symbol) =>
            _members.GetOrAdd(((symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol).OriginalDefinition, _ => new Member());
    }

    private sealed class Member
    {
        public ConcurrentQueue<Finding> Findings { get; } = new();

        public ConcurrentQueue<(ITypeSymbol Collection, Location Place)> Comparers { get; } = new();

        public ConcurrentQueue<RecursionRule.Call> Calls { get; } = new();

        public ConcurrentQueue<ISymbol> Uses { get; } = new();
    }
}
