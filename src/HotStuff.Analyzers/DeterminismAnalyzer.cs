using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds clocks, random numbers, I/O and the like in state machines, and in the project's members that they use.</summary>
/// <remarks>
/// Findings in a state machine's own members are reported at once, so that editors show them. Findings in other code need the call graph
/// of the whole project, which only a build has.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor[] AllRules = [.. Rules.All, .. PlatformRules.All, StorageRule.Lossy];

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
            var project = new Project(machine, start.Compilation.Options);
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

    private sealed class Project(INamedTypeSymbol machine, CompilationOptions options)
    {
        private readonly ConcurrentDictionary<ISymbol, Member> _members = new(SymbolEqualityComparer.Default);
        private readonly ConcurrentQueue<INamedTypeSymbol> _machines = new();

        public void AddBody(OperationBlockAnalysisContext body)
        {
            var member = Of(body.OwningSymbol);
            var owner = body.OwningSymbol.ContainingType;
            foreach (var operation in body.OperationBlocks.SelectMany(block => block.DescendantsAndSelf()))
            {
                if ((Rules.Check(operation) ?? PlatformRules.Check(operation)) is var (rule, name))
                {
                    var place = operation.Syntax.GetLocation();
                    if (owner is not null && IsMachine(owner))
                        body.ReportDiagnostic(Diagnostic.Create(rule, place, SeverityOf(rule, owner), null, null, name));
                    else
                        member.Findings.Enqueue((rule, name, place));
                }

                if (StorageRule.WithComparer(operation) is { } collection)
                    member.Comparers.Enqueue((collection, operation.Syntax.GetLocation()));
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

            if (!IsMachine(type))
                return;
            _machines.Enqueue(type);
            foreach (var field in type.GetMembers().OfType<IFieldSymbol>())
            {
                if (MutableRowOf(field) is not { } name)
                    continue;
                var severity = SeverityOf(Rules.Mutable, type);
                context.ReportDiagnostic(Diagnostic.Create(Rules.Mutable, field.Locations[0], severity, null, null, name));
            }

            foreach (var (user, message) in IsTyped(type) ? new StorageRule(type).Findings : [])
            {
                var place = (SymbolEqualityComparer.Default.Equals(user.ContainingType, type) ? user : type).Locations[0];
                var severity = SeverityOf(StorageRule.Lossy, type);
                context.ReportDiagnostic(Diagnostic.Create(StorageRule.Lossy, place, severity, null, null, message));
            }
        }

        public void Report(CompilationAnalysisContext context)
        {
            var seen = new HashSet<Member>();
            foreach (var type in _machines.OrderByDescending(IsTyped))
            {
                var storage = new StorageRule(type);
                var open = new Stack<ISymbol>(type.GetMembers());
                // Each replica runs a command's initializers when it deserializes the command.
                var commands = type.GetMembers("Apply").OfType<IMethodSymbol>().SelectMany(apply => apply.Parameters);
                foreach (var constructor in commands.SelectMany(command => command.Type.GetMembers(".ctor")))
                    open.Push(constructor);
                while (open.Count > 0)
                {
                    if (Of(open.Pop()) is var member && !seen.Add(member))
                        continue;
                    foreach (var (collection, place) in member.Comparers)
                    {
                        if (storage.LostComparerOf(collection) is { } message)
                            member.Findings.Enqueue((StorageRule.Lossy, message, place));
                    }

                    foreach (var (rule, name, place) in member.Findings)
                        context.ReportDiagnostic(Diagnostic.Create(AtEnd[rule], place, SeverityOf(rule, type), null, null, name));
                    foreach (var used in member.Uses)
                        open.Push(used);
                }
            }
        }

        private static bool IsTyped(INamedTypeSymbol? type) =>
            type is not null && (type.Name == "TypedStateMachine" || IsTyped(type.BaseType));

        private static string? MutableRowOf(IFieldSymbol field) =>
            field.Type is INamedTypeSymbol { Name: "Table", Arity: 2 } table && Rules.NamespaceOf(table) == "HotStuff.Typed"
                && Rules.MutablePartOf(table.TypeArguments[1], new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default)) is { } part
                ? $"{part} in a row"
                : null;

        private bool IsMachine(INamedTypeSymbol type) => type.AllInterfaces.Contains(machine, SymbolEqualityComparer.Default);

        /// <summary>
        /// Programs of released versions must still build with warnings as errors. Data formats 1 and 2 had no analyzer and no typed state
        /// machines, and format 3 had only <see cref="Rules"/>. The package exempts the later rules, but a project reference does not.
        /// </summary>
        private DiagnosticSeverity SeverityOf(DiagnosticDescriptor rule, INamedTypeSymbol type)
        {
            var wouldBeError = options.GeneralDiagnosticOption == ReportDiagnostic.Error
                && !options.SpecificDiagnosticOptions.ContainsKey(rule.Id);
            return !IsTyped(type) || (wouldBeError && !Rules.All.Contains(rule))
                ? DiagnosticSeverity.Info
                : DiagnosticSeverity.Warning;
        }

        /// <summary>Accessors count as their property.</summary>
        private Member Of(ISymbol symbol) =>
            _members.GetOrAdd(((symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol).OriginalDefinition, _ => new Member());
    }

    private sealed class Member
    {
        public ConcurrentQueue<(DiagnosticDescriptor Rule, string Name, Location Place)> Findings { get; } = new();

        public ConcurrentQueue<(ITypeSymbol Collection, Location Place)> Comparers { get; } = new();

        public ConcurrentQueue<ISymbol> Uses { get; } = new();
    }
}
