namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>What an honest replica has signed.</summary>
/// <param name="Next">The lowest view in which it may still vote. It has signed the statuses for the views up to this one.</param>
/// <param name="Voted">The blocks that it voted for, all of lower views.</param>
internal readonly record struct History(int Next, int Voted) : IComparable<History>
{
    public int CompareTo(History other) => Next != other.Next ? Next.CompareTo(other.Next) : Voted.CompareTo(other.Voted);

    /// <summary>The set of blocks that its status for a view may name; empty when it has signed none.</summary>
    public int Named(int view, Reading reading)
    {
        var below = (1 << Proposals.Genesis) | (Voted & Proposals.Below(view));
        // Without the promise it may have signed the status before any of its votes.
        if (reading == Reading.VoteAfterStatus)
            return below;
        return Next < view ? 0 : 1 << Proposals.LastOf(below);
    }
}

/// <summary>What the three honest replicas have signed, in rising order (see <see cref="Search"/> on symmetry).</summary>
internal readonly record struct State(History First, History Second, History Third)
{
    /// <summary>The set of blocks with a quorum of votes: those of two honest replicas and of the Byzantine one.</summary>
    public int Certified =>
        (1 << Proposals.Genesis) | (First.Voted & Second.Voted) | (First.Voted & Third.Voted) | (Second.Voted & Third.Voted);

    public static State Of(History first, History second, History third)
    {
        if (first.CompareTo(second) > 0)
            (first, second) = (second, first);
        if (second.CompareTo(third) > 0)
            (second, third) = (third, second);
        return first.CompareTo(second) > 0 ? new State(second, first, third) : new State(first, second, third);
    }
}
