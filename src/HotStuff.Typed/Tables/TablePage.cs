using System.Collections.Immutable;

namespace HotStuff.Typed;

/// <summary>A part of a <see cref="TableRange{TOrder, TKey, TRow}"/>, which a query can return.</summary>
/// <typeparam name="TItem">A row, or a value computed from it.</typeparam>
/// <param name="Items">The items, in the order of the range.</param>
/// <param name="Next">The cursor of the next page, which is safe in a URL. Null on the last page.</param>
public sealed record TablePage<TItem>(ImmutableArray<TItem> Items, string? Next);
