using Microsoft.CodeAnalysis;

namespace HotStuff.Analyzers;

/// <summary>The strongly connected components of a graph of symbols, by Kosaraju's algorithm.</summary>
internal sealed class Cycles
{
    private readonly Dictionary<ISymbol, int> _components = new(SymbolEqualityComparer.Default);

    public Cycles(List<(ISymbol From, ISymbol To)> edges)
    {
        var (forward, backward) = (new Search(edges), new Search(edges.Select(edge => (edge.To, edge.From))));
        var roots = edges.SelectMany(edge => forward.From(edge.From)).Reverse().ToList();
        for (var root = 0; root < roots.Count; root++)
        {
            foreach (var symbol in backward.From(roots[root]))
                _components.Add(symbol, root);
        }
    }

    /// <summary>Whether the ends of an edge are on a common cycle.</summary>
    public bool Contain(ISymbol from, ISymbol to) => _components[from] == _components[to];

    private sealed class Search(IEnumerable<(ISymbol From, ISymbol To)> edges)
    {
        private readonly HashSet<ISymbol> _seen = new(SymbolEqualityComparer.Default);

        private readonly ILookup<ISymbol?, ISymbol> _next =
            edges.ToLookup(edge => (ISymbol?)edge.From, edge => edge.To, SymbolEqualityComparer.Default);

        /// <summary>The symbols that no earlier search has reached, in postorder. A recursive search could overflow the stack.</summary>
        public IEnumerable<ISymbol> From(ISymbol root)
        {
            var open = new Stack<(ISymbol Symbol, bool IsDone)>([(root, false)]);
            while (open.Count > 0)
            {
                var (symbol, isDone) = open.Pop();
                if (isDone)
                {
                    yield return symbol;
                }
                else if (_seen.Add(symbol))
                {
                    open.Push((symbol, true));
                    foreach (var next in _next[symbol])
                        open.Push((next, false));
                }
            }
        }
    }
}
