using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

/// <summary>Creates the refusals of the rules and of the client.</summary>
internal static class Refusals
{
    public static string Gone(Guid id) => $"the value {id} is erased, or was not shared in this form";

    public static RuleRefusal InRules(PrivateValueProblem problem, string detail) => new($"{problem}") { Detail = detail };

    public static RuleRefusal Invalid(string detail) => InRules(PrivateValueProblem.ValueInvalid, detail);

    public static RuleRefusal NoMember(string name) => Invalid($"the reader '{name[..Math.Min(name.Length, 100)]}' is not a member");

    /// <summary>Returns the row of a value in a command, which must be exactly as the caller has shared it.</summary>
    public static ValueRow RequireOwn(PrivateValue value, ClientGrant? caller, Func<PrivateValue, ValueRow?> find) =>
        value.Sender != caller?.Owner
            ? throw InRules(PrivateValueProblem.ValueForbidden, $"only its sender can put the value {value.Id} into a command")
        : find(value) is { IsErased: false } row && row.ToValue() == value ? row
        : throw InRules(PrivateValueProblem.ValueErased, Gone(value.Id));

    public static RefusedException NoReader(ValueRow row, string member) => Of(
        PrivateValueProblem.ValueForbidden,
        row.StateOf(member) is null
            ? $"this member is no reader of the value {row.Id}"
            : $"no command with a field that has the value {row.Id} has succeeded, so only its sender has it");

    public static RefusedException OfDisk(Exception failure) =>
        Of(PrivateValueProblem.ValueUnavailable, $"this member's disk has failed, or is full: {FileErrors.Describe(failure)}", failure);

    public static RefusedException Of(PrivateValueProblem problem, string message, Exception? cause = null) =>
        new(RefusalKind.Refused, $"{problem}", message, cause)
        {
            HttpStatus = problem switch
            {
                PrivateValueProblem.ValueInvalid => 400,
                PrivateValueProblem.ValueForbidden => 403,
                PrivateValueProblem.ValueErased => 410,
                PrivateValueProblem.ValueTooLarge => 413,
                PrivateValueProblem.ValueUnavailable => 503,
                _ => 507,
            },
        };
}
