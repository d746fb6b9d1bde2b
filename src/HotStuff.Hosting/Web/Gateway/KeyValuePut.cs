using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Web;

/// <summary>Outcome of a <see cref="KeyValuePut"/>.</summary>
/// <param name="Result">The result of the last command.</param>
/// <param name="HadValue">Whether the key had a value before the write.</param>
/// <param name="IsCertain">False if <paramref name="HadValue"/> comes from an earlier command than the write.</param>
internal readonly record struct PutOutcome(CommandResult Result, bool HadValue, bool IsCertain);

/// <summary>Sets a key's value, and finds out whether the key had one.</summary>
/// <remarks>
/// The store's put does not report this, and its result format cannot change, because results are replicated state. A new operation would
/// split a chain whose replicas run different versions. So the write is a compare-and-swap, whose success confirms the previous state.
/// </remarks>
internal static class KeyValuePut
{
    // After this number of lost swaps the write is unconditional, so that other writers cannot starve it.
    private const int MaxSwaps = 8;

    public static async Task<PutOutcome> RunAsync(
        IHotStuffClient client, byte[] key, byte[] value, int maxCommandBytes, CancellationToken cancellation)
    {
        var current = await TryReadAsync(client, key, cancellation);
        for (var swaps = 0; MaySwap(swaps) && SwapOf(current, key, value) is { } swap && swap.Length <= maxCommandBytes; swaps++)
        {
            var result = await client.SubmitAsync(swap, cancellation);
            if (KeyValueResult.TryRead(result.Result) is not { Status: KeyValueStatus.Mismatch or KeyValueStatus.NotFound } changed)
                return new PutOutcome(result, HasValue(current), IsCertain: true);
            current = changed;
        }

        return new PutOutcome(await client.SubmitAsync(KeyValueCommand.Put(key, value), cancellation), HasValue(current), IsCertain: false);

        // A missing key gets one more swap, so that only the writer that creates the key reports it as new.
        bool MaySwap(int swaps) => swaps < MaxSwaps || (swaps == MaxSwaps && !HasValue(current));
    }

    private static bool HasValue(KeyValueResult? current) => current?.Status != KeyValueStatus.NotFound;

    private static byte[]? SwapOf(KeyValueResult? current, byte[] key, byte[] value) => current?.Status switch
    {
        KeyValueStatus.NotFound => KeyValueCommand.PutIfAbsent(key, value),
        KeyValueStatus.Value or KeyValueStatus.Mismatch => KeyValueCommand.CompareAndSwap(key, current.Value.Span, value),
        _ => null,
    };

    /// <summary>
    /// Reads the key. Returns null if the value is too long for a result, or the answer does not come from a key-value store.
    /// </summary>
    /// <remarks>The read goes through consensus, because replicas may never agree on a stale read of a key that keeps changing.</remarks>
    private static async Task<KeyValueResult?> TryReadAsync(IHotStuffClient client, byte[] key, CancellationToken cancellation)
    {
        try
        {
            return KeyValueResult.TryRead((await client.ReadAsync(KeyValueCommand.Get(key), cancellation)).Result);
        }
        catch (HotStuffClientException exception) when (exception.Reason == ClientFailure.ResultForgotten)
        {
            return null;
        }
    }
}
