using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>Finds scheduled commands that do not say whether clients may send them. Any member could run such a timer early.</summary>
internal static class TimerRule
{
    public static readonly DiagnosticDescriptor Undeclared = Rules.Rule(20, "Timer that clients can run");

    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) =>
        operation is IArgumentOperation { Parameter: { Name: "command", ContainingSymbol: var method } } argument
        && method is { Name: "Schedule" or "ScheduleCancelable", ContainingType.Name: "TypedStateMachine" }
        && TypesOf(argument.Value).Select(ProblemOf).FirstOrDefault(found => found is not null) is { } problem
            ? (Undeclared, problem)
            : null;

    private static IEnumerable<ITypeSymbol> TypesOf(IOperation? value) => value switch
    {
        IConversionOperation { OperatorMethod: null, Type: { IsAbstract: true } } conversion => TypesOf(conversion.Operand),
        IConditionalOperation choice => TypesOf(choice.WhenTrue).Concat(TypesOf(choice.WhenFalse)),
        ISwitchExpressionOperation choice => choice.Arms.SelectMany(arm => TypesOf(arm.Value)),
        { Type: { TypeKind: not TypeKind.Error } type } => [type],
        _ => [],
    };

    private static string? ProblemOf(ITypeSymbol command) => command switch
    {
        { IsAbstract: true } or ITypeParameterSymbol =>
            $"This {command.Name} could be a command that any client can send: pass the record by its own type, so that it can be checked",
        _ when command.GetAttributes().Any(one => one.AttributeClass?.Name is "TimerOnlyAttribute" or "ClientsMaySendAttribute") => null,
        _ => $"Any client can send {command.Name} before its timer is due: "
            + "mark the record [TimerOnly], or [ClientsMaySend] if its Apply method checks the time and the caller",
    };
}
