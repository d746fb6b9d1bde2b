using System.Diagnostics;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>The span of one call of a <see cref="TypedClient"/>, including its retries. It does nothing without a listener.</summary>
internal readonly struct RequestSpan(Activity? activity) : IDisposable
{
    public static RequestSpan Start(string verb, object request)
    {
        if (!Tracing.Source.HasListeners())
            return default;
        var name = request.GetType().Name;
        return new(Tracing.Source.StartActivity($"{verb} {name}", ActivityKind.Client)?.SetTag("name", name).SetTag("outcome", "ok"));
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
        activity.SetTag("outcome", JsonNamingPolicy.CamelCase.ConvertName(outcome));
        // A refusal by the rules is a normal response of the service.
        if (exception is RefusedException { Kind: RefusalKind.Refused, Code: var code })
            activity.SetTag("code", code);
        else
            activity.SetStatus(ActivityStatusCode.Error);
        return false;
    }

    public void Dispose() => activity?.Dispose();
}
