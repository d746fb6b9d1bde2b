namespace HotStuff.Mutations.Tests;

/// <summary>The product's decisions are functions of their arguments, so a search computes each one once.</summary>
internal static class Memo
{
    public static TValue Remember<TKey, TValue>(this Dictionary<TKey, TValue> known, TKey key, Func<TKey, TValue> compute)
        where TKey : notnull => known.TryGetValue(key, out var value) ? value : known[key] = compute(key);
}
