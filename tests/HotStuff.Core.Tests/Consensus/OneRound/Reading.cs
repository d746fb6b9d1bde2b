namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>An interpretation of the rules of the one-round protocol. All but the first leave out a condition.</summary>
public enum Reading
{
    Exact,

    /// <summary>The status of a leader that signed two blocks counts.</summary>
    EquivocatorCounts,

    /// <summary>One status fewer than n-f is enough.</summary>
    OneStatusFewer,

    /// <summary>Any named block of the highest view may be extended, not only the one that most statuses name.</summary>
    AnyBlockOfHighestView,

    /// <summary>The highest view does not matter: the blocks of any view that a status names may be extended.</summary>
    AnyView,

    /// <summary>A replica votes in views below one for which it signed a status.</summary>
    VoteAfterStatus,

    /// <summary>The parent that statuses select need not be valid.</summary>
    InvalidParent,

    /// <summary>A replica votes for two blocks of a view.</summary>
    TwoVotesInView,
}
