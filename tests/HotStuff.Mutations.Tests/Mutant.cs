namespace HotStuff.Mutations.Tests;

/// <summary>A rule of the protocol taken away.</summary>
/// <param name="Name">What is missing, in a few words.</param>
/// <param name="Changes">The places in the sources, all of one project.</param>
/// <param name="Hunts">Which of <see cref="Hunter.Hunts"/> look for its effect, until one finds it.</param>
/// <param name="Finds">The invariants that may be found broken.</param>
public sealed record Mutant(string Name, Change[] Changes, string[] Hunts, string[] Finds)
{
    private static readonly Change Relay = new("src/HotStuff.Consensus/Replica.Votes.cs", "SendVote(vote, block.Proposer);", "_ = vote;");

    /// <summary>
    /// Whether votes do not reach the proposer either, when the next leader keeps their certificate to itself: that would do what the
    /// missing rule does not.
    /// </summary>
    public bool IsWithoutRelay { get; init; }

    /// <summary>All that is changed.</summary>
    public IReadOnlyList<Change> AllChanges => IsWithoutRelay ? [.. Changes, Relay] : Changes;

    /// <summary>A mutant of one place.</summary>
    public Mutant(string name, string file, string original, string replaced, string[] hunts, string[] finds)
        : this(name, [new Change(file, original, replaced)], hunts, finds)
    {
    }
}

/// <summary>One place in the sources changed.</summary>
/// <param name="File">The source file, from the repository's root.</param>
/// <param name="Original">Code that occurs in it exactly once. White space and comments do not count.</param>
/// <param name="Replaced">What stands there instead.</param>
public sealed record Change(string File, string Original, string Replaced);
