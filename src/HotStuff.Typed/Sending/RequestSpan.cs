using System.Diagnostics;

namespace HotStuff.Typed;

/// <summary>The span of one call of a <see cref="TypedClient"/>, including its retries. It does nothing without a listener.</summary>
internal readonly struct RequestSpan(Activity? activity) : IDisposable
{
    public static RequestSpan Start(string verb, object request)
    {
        if (!Tracing.Source.HasListeners())
            return default;
        var name = request.GetType().Name;
        var span = Tracing.Source.StartActivity($"{verb} {name}", ActivityKind.Client);
        return new(span?.SetAttribute("name", name).SetOutcome("ok", isError: false));
    }

    /// <summary>Records how the call failed. Messages are left out, because they may contain the users' data.</summary>
    /// <returns>False, for an exception filter: catching the exception would cost a second throw.</returns>
    public bool Fail(Exception exception)
    {
        if (activity is null)
            return false;
        var outcome = exception switch
        {
            RefusedException refused => refused.Kind.ToString(),
            HotStuffClientException failure => failure.Reason.ToString(),
            OperationCanceledException => nameof(ClientFailure.Canceled),
            _ => exception.GetType().Name,
        };
        // A refusal by the rules is a normal response of the service.
        if (exception is RefusedException { Kind: RefusalKind.Refused, Code: var code })
            activity.SetOutcome(outcome, isError: false).SetAttribute("code", code);
        else
            activity.SetOutcome(outcome, isError: true);
        return false;
    }

    public void Dispose() => activity?.Dispose();
}
