using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace HotStuff.Typed;

/// <summary>Counts the table operations of a request, and ends it beyond the budget of the active version.</summary>
/// <remarks>
/// What counts decides results, so it must never change (docs/build/tables-and-timers.md). The tables count the calls of the rules, and not
/// their own use of the store, so no storage engine or cache can alter the sum.
/// </remarks>
internal sealed class OperationBudget(IServiceRules rules, MachineState state)
{
    public const long Unlimited = long.MaxValue;

    private const int BytesPerOperation = 1024;

    // Between requests, the start of a version runs without a limit.
    private long _limit = Unlimited;
    private long _spent;
    private BudgetExceededException? _exceeded;

    /// <summary>Called after each request with its name, its operations and its budget.</summary>
    public Action<string, long, long>? Counted { get; set; }

    /// <summary>Outside a request, only its decrease is the same on all replicas.</summary>
    public long Remaining => _limit - _spent;

    /// <exception cref="BudgetExceededException">Also if the rules have caught it, or have thrown something else in its place.</exception>
    public T Run<T>(string name, Func<T> request)
    {
        (_limit, _spent, _exceeded) = (rules.MaxTableOperationsIn(state.Version), 0, null);
        try
        {
            var result = request();
            ThrowIfExceeded();
            return result;
        }
        catch (Exception exception) when (_exceeded is not null && exception != _exceeded && !RuleFailures.IsOfMachine(exception))
        {
            ThrowIfExceeded();
            throw;
        }
        finally
        {
            Counted?.Invoke(name, _spent, _limit);
            _limit = Unlimited;
        }
    }

    /// <summary>Counts one operation that reads or writes this much JSON.</summary>
    public void Spend(int bytes = 0) => SpendOperations(1 + (bytes / BytesPerOperation));

    public void SpendOperations(int count)
    {
        // A recursion along a cycle of rows may overflow the stack within the budget. Only a query may fail for such a local reason.
        if (!state.Tables.IsCommand)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        _spent += count;
        if (_spent > _limit)
            throw _exceeded = new BudgetExceededException(_limit);
    }

    /// <summary>Counts the start of each enumeration, so that an empty one is not free, and each entry that it reaches.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> SpendOn(IEnumerable<KeyValuePair<byte[], byte[]>> entries)
    {
        Spend();
        foreach (var entry in entries)
        {
            Spend(entry.Value.Length);
            yield return entry;
        }
    }

    private void ThrowIfExceeded()
    {
        // The original stack trace shows the loop in the replica's log.
        if (_exceeded is not null)
            ExceptionDispatchInfo.Throw(_exceeded);
    }
}

/// <summary>The message is part of the response, so it must never change.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "The rules gain nothing by catching it.")]
internal sealed class BudgetExceededException(long limit) : Exception(FormattableString.Invariant(
    $"the request needs more than {limit} table operations, which is the budget of the rules (MaxTableOperationsIn)"));
