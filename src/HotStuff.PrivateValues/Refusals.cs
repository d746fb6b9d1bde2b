namespace HotStuff.PrivateValues;

/// <summary>Creates the refusals of the rules and of the client.</summary>
internal static class Refusals
{
    public static string Gone(Guid id) => $"the value {id} is erased, or was not shared in this form";

    public static RuleRefusal InRules(PrivateValueProblem problem, string detail) => new($"{problem}") { Detail = detail };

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
