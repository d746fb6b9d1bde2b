namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>
/// All states that three honest replicas and a Byzantine one can reach in the one-round protocol when leaders sign certain blocks, in every
/// order of messages.
/// </summary>
/// <remarks>
/// <para>
/// <b>State.</b> The votes and statuses that honest replicas have signed. Each may reach anybody at any time, so messages are no part of
/// the state. The Byzantine replica votes for every block, and its statuses name any signed block or none.
/// </para>
/// <para>
/// <b>Steps.</b> An honest replica goes from view to view, and votes for a valid block of the view or for none. When it arrives in a view,
/// it signs a status for it. This hides no counterexample: the replica votes in no lower view any more, which is all that the status
/// promises, and another status only makes more blocks valid.
/// </para>
/// <para>
/// <b>Symmetry.</b> States in which honest replicas have changed places count as one. The protocol treats replicas alike, except for a
/// leader that signed two blocks, and that is the Byzantine one.
/// </para>
/// </remarks>
internal sealed class Search(Proposals proposals, Selection selection, Reading reading)
{
    // By view, in the current state: the blocks that a valid block of the view may extend, and those that statuses for the view may name.
    private readonly int[] _extendable = new int[proposals.Views + 2];
    private readonly Named[] _named = new Named[proposals.Views + 2];

    /// <summary>The number of states found.</summary>
    public int States { get; private set; }

    /// <summary>Whether a block is committed while its parent has no certificate, so that only statuses can have justified it.</summary>
    public bool CommitsSelected { get; private set; }

    /// <summary>The first state found in which a committed block is lost, or can be; null when there is none.</summary>
    public string? Counterexample { get; private set; }

    /// <summary>Searches with all leaders and all blocks, one after the other.</summary>
    public static IEnumerable<Search> All(int views, Reading reading)
    {
        foreach (var byzantine in Proposals.Leaders(views))
        {
            var selection = new Selection(byzantine, reading);
            foreach (var proposals in Proposals.All(byzantine))
            {
                var search = new Search(proposals, selection, reading);
                search.Run();
                yield return search;
            }
        }
    }

    private void Run()
    {
        var start = new History(Next: 1, Voted: 0);
        var found = new HashSet<State> { new(start, start, start) };
        var open = new Queue<State>(found);
        while (Counterexample is null && open.TryDequeue(out var state))
        {
            States++;
            var valid = FindValid(state);
            if (FindConflict(state.Certified) is { } conflict)
                Counterexample = Describe(state, conflict);
            CommitsSelected |= Proposals.In(state.Certified)
                .Any(block => block != Proposals.Genesis && !proposals.HasParentIn(block, state.Certified));
            foreach (var next in Steps(state, valid))
            {
                if (found.Add(next))
                    open.Enqueue(next);
            }
        }
    }

    private int FindValid(State state)
    {
        var (valid, signed) = (1 << Proposals.Genesis, 1 << Proposals.Genesis);
        for (var view = 1; view < _extendable.Length; view++)
        {
            _named[view] = new Named(
                state.First.Named(view, reading), state.Second.Named(view, reading), state.Third.Named(view, reading), signed);
            var selected = selection.Select(view, _named[view]);
            if (reading != Reading.InvalidParent)
                selected &= valid;
            _extendable[view] = selected | (state.Certified & Proposals.InView(view - 1));
            var children = proposals.Children(view, _extendable[view]);
            valid |= children;
            // An honest leader signs only a valid block.
            signed |= proposals.IsByzantine(view) ? Proposals.InView(view) : children;
        }

        return valid;
    }

    /// <summary>Two committed blocks on different branches, or one that a valid block of a later view need not extend.</summary>
    private string? FindConflict(int committed)
    {
        foreach (var block in Proposals.In(committed))
        {
            var branch = proposals.BranchOf(block);
            foreach (var other in Proposals.In(committed & ~branch))
            {
                if ((proposals.BranchOf(other) & (1 << block)) == 0)
                    return $"{Proposals.NameOf(block)} and {Proposals.NameOf(other)} are committed.";
            }

            for (var view = Proposals.ViewOf(block) + 1; view < _extendable.Length; view++)
            {
                foreach (var parent in Proposals.In(_extendable[view] & ~branch))
                {
                    return $"{Proposals.NameOf(block)} is committed. A block of view {view} may extend {Proposals.NameOf(parent)}: "
                        + $"{selection.Explain(view, _named[view], parent)}.";
                }
            }
        }

        return null;
    }

    private string Describe(State state, string conflict)
    {
        var votes = new[] { state.First, state.Second, state.Third }.Select((history, replica) =>
            $"r{replica} for {string.Join(" and ", Proposals.In(history.Voted).Select(Proposals.NameOf).DefaultIfEmpty("none"))}");
        return $"Blocks: {proposals}. Votes: {string.Join(", ", votes)}, r3 for all. {conflict}";
    }

    private IEnumerable<State> Steps(State state, int valid) =>
        [
            .. Steps(state.First, valid).Select(next => State.Of(next, state.Second, state.Third)),
            .. Steps(state.Second, valid).Select(next => State.Of(state.First, next, state.Third)),
            .. Steps(state.Third, valid).Select(next => State.Of(state.First, state.Second, next)),
        ];

    private IEnumerable<History> Steps(History history, int valid)
    {
        if (history.Next > proposals.Views)
            yield break;
        var blocks = valid & Proposals.InView(history.Next);
        yield return history with { Next = history.Next + 1 };
        foreach (var block in Proposals.In(blocks))
            yield return new History(history.Next + 1, history.Voted | (1 << block));
        if (reading == Reading.TwoVotesInView)
            yield return new History(history.Next + 1, history.Voted | blocks);
    }
}
