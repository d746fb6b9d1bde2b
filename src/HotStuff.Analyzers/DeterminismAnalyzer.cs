using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds clocks, random numbers, I/O and the like in state machines, and in the project's members that they use.</summary>
/// <remarks>
/// Outside typed state machines, findings are only suggestions, so that applications written for data formats 1 and 2 (commits 3908e13 and
/// beb443a), which had no analyzer, still build.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.Clock, Rules.Random, Rules.Outside, Rules.Machine, Rules.Mutable);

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

    private sealed class Project(INamedTypeSymbol machine)
    {
        private readonly ConcurrentDictionary<ISymbol, Member> _members = new(SymbolEqualityComparer.Default);
        private readonly ConcurrentQueue<INamedTypeSymbol> _machines = new();

        public void AddBody(OperationBlockAnalysisContext body)
        {
            var member = Of(body.OwningSymbol);
            foreach (var operation in body.OperationBlocks.SelectMany(block => block.DescendantsAndSelf()))
            {
                if (Rules.Check(operation) is var (rule, name))
                    member.Findings.Enqueue((rule, name, operation.Syntax.GetLocation()));
                if (Rules.MemberOf(operation) is { } used && used.Locations.Any(place => place.IsInSource))
                    member.Uses.Enqueue(used);
            }
        }

        public void AddType(SymbolAnalysisContext context)
        {
            var type = (INamedTypeSymbol)context.Symbol;
            // An override or implementation may run wherever its base or interface member is called.
            foreach (var own in type.GetMembers())
            {
                if (own is IMethodSymbol { OverriddenMethod: { } overridden })
                    Of(overridden).Uses.Enqueue(own);
                // A record's initializers run with its constructor.
                if (own is IFieldSymbol or IPropertySymbol && !own.IsStatic)
                    type.InstanceConstructors.ToList().ForEach(constructor => Of(constructor).Uses.Enqueue(own));
            }

            foreach (var declared in type.AllInterfaces.SelectMany(contract => contract.GetMembers()))
            {
                if (type.FindImplementationForInterfaceMember(declared) is { } implementation)
                    Of(declared).Uses.Enqueue(implementation);
            }

            if (type.AllInterfaces.Contains(machine, SymbolEqualityComparer.Default))
                _machines.Enqueue(type);
        }

        public void Report(CompilationAnalysisContext context)
        {
            var seen = new HashSet<Member>();
            foreach (var type in _machines.OrderByDescending(IsTyped))
            {
                var severity = IsTyped(type) ? DiagnosticSeverity.Warning : DiagnosticSeverity.Info;
                var open = new Stack<ISymbol>(type.GetMembers());
                foreach (var field in type.GetMembers().OfType<IFieldSymbol>())
                    AddRow(field);
                // Each replica runs a command's initializers when it deserializes the command.
                var commands = type.GetMembers("Apply").OfType<IMethodSymbol>().SelectMany(apply => apply.Parameters);
                foreach (var constructor in commands.SelectMany(command => command.Type.GetMembers(".ctor")))
                    open.Push(constructor);
                while (open.Count > 0)
                {
                    if (Of(open.Pop()) is var member && !seen.Add(member))
                        continue;
                    foreach (var (rule, name, place) in member.Findings)
                        context.ReportDiagnostic(Diagnostic.Create(rule, place, severity, null, null, name));
                    foreach (var used in member.Uses)
                        open.Push(used);
                }
            }
        }

        private static bool IsTyped(INamedTypeSymbol? type) =>
            type is not null && (type.Name == "TypedStateMachine" || IsTyped(type.BaseType));

        private void AddRow(IFieldSymbol field)
        {
            if (field.Type is INamedTypeSymbol { Name: "Table", Arity: 2 } table && Rules.NamespaceOf(table) == "HotStuff.Typed"
                && Rules.MutablePartOf(table.TypeArguments[1], new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default)) is { } part)
            {
                Of(field).Findings.Enqueue((Rules.Mutable, $"{part} in a row", field.Locations[0]));
            }
        }

        /// <summary>Accessors count as their property.</summary>
        private Member Of(ISymbol symbol) =>
            _members.GetOrAdd(((symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol).OriginalDefinition, _ => new Member());
    }

    private sealed class Member
    {
        public ConcurrentQueue<(DiagnosticDescriptor Rule, string Name, Location Place)> Findings { get; } = new();

        public ConcurrentQueue<ISymbol> Uses { get; } = new();
    }
}
