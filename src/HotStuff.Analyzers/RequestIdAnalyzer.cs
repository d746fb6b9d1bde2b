using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds code that mishandles a request without an <c>Idempotency-Key</c>.</summary>
/// <remarks>
/// <c>RequestId.Value</c> is then null, so that a program can demand a key. Once a program has joined that null with other text, the
/// result looks like any other identifier, so only the build can notice the mistake.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class RequestIdAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor AbsentKey = new(
        "HS0022", "A request may have no Idempotency-Key", "{0}", "Reliability", DiagnosticSeverity.Warning, isEnabledByDefault: true);

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(AbsentKey);

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("HotStuff.Hosting.RequestId") is { } type)
                start.RegisterOperationAction(use => Check(use, type), OperationKind.PropertyReference, OperationKind.Conversion);
        });
    }

    private static void Check(OperationAnalysisContext use, INamedTypeSymbol requestId)
    {
        var message = use.Operation switch
        {
            IPropertyReferenceOperation { Property.Name: "Value" } value
                when IsOfRequestId(value.Property) && BecomesText(value) && MayBeNull(value) =>
                "All requests without an Idempotency-Key share this text, because Value is null: "
                + "replace key.Value with (string?)key, which is the same text if there is a key",
            IConversionOperation { OperatorMethod: { } method } text when IsOfRequestId(method) && IsTestedForNull(text) =>
                "The text of a RequestId is never null or empty: test its Value to learn whether there is an Idempotency-Key",
            _ => null,
        };
        if (message is not null)
            use.ReportDiagnostic(Diagnostic.Create(AbsentKey, use.Operation.Syntax.GetLocation(), message));

        bool IsOfRequestId(ISymbol member) => SymbolEqualityComparer.Default.Equals(member.ContainingType, requestId);
    }

    private static bool MayBeNull(IOperation value) =>
        value.SemanticModel!.GetTypeInfo(value.Syntax).Nullability.FlowState != NullableFlowState.NotNull;

    private static bool BecomesText(IOperation value) => value.Parent switch
    {
        IInterpolationOperation or IBinaryOperation { OperatorKind: BinaryOperatorKind.Add } or ICompoundAssignmentOperation => true,
        IConversionOperation or IArgumentOperation or IArrayInitializerOperation or IArrayCreationOperation
            or ICollectionExpressionOperation => BecomesText(value.Parent),
        IInvocationOperation { TargetMethod.Name: "Format" or "Concat" or "Join" or "Append" or "AppendFormat" or "AppendFormatted" } call
            => call.TargetMethod.ContainingNamespace.ToDisplayString().Split('.')[0] == "System",
        _ => false,
    };

    private static bool IsTestedForNull(IOperation text) => text.Parent switch
    {
        ICoalesceOperation coalesce => coalesce.Value == text,
        IIsPatternOperation { Pattern: var pattern } => pattern.DescendantsAndSelf().Any(IsNull),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } test =>
            test.ChildOperations.Any(IsNull),
        IArgumentOperation { Parent: IInvocationOperation { TargetMethod.Name: "IsNullOrEmpty" or "IsNullOrWhiteSpace" } } => true,
        _ => false,
    };

    private static bool IsNull(IOperation operation) => operation.ConstantValue is { HasValue: true, Value: null };
}
