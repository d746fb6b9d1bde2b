using System.Collections.Immutable;
using System.Reflection;

namespace HotStuff.Persistence;

/// <summary>
/// Fails a write without counting for the circuit breaker, which would keep all actors from recovering and deleting. A rejection is no
/// alternative, because the actor must stop. Akka reads a write's results after the breaker, and fails the write if that throws.
/// </summary>
internal class RefusedWrite : DispatchProxy
{
    private StoreException? _refusal;

    /// <summary>Returns a list whose members all throw the refusal.</summary>
    public static IImmutableList<Exception?> Results(StoreException refusal)
    {
        var results = Create<IImmutableList<Exception?>, RefusedWrite>();
        ((RefusedWrite)results)._refusal = refusal;
        return results;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => throw _refusal!;
}
