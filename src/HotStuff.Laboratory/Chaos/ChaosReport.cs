namespace HotStuff.Laboratory;

/// <summary>The output of <c>chaos --json</c>. Keys are the property names in snake case.</summary>
internal sealed record ChaosReport
{
    public required string Protocol { get; init; }

    public required string Signatures { get; init; }

    public required int Replicas { get; init; }

    public required string Durability { get; init; }

    public required ulong Seed { get; init; }

    /// <summary>Completed rounds.</summary>
    public required int Rounds { get; init; }

    /// <summary>Action counts by kind.</summary>
    public required IReadOnlyDictionary<string, int> Actions { get; init; }

    /// <summary>Starts refused because of a damaged disk.</summary>
    public required int Refusals { get; init; }

    /// <summary>Acknowledged commands.</summary>
    public required long Committed { get; init; }

    /// <summary>Commands with an unknown outcome.</summary>
    public required long Unanswered { get; init; }

    /// <summary>Consistency checks performed.</summary>
    public required int Checks { get; init; }

    /// <summary>Commands checked for linearizability.</summary>
    public required long Judged { get; init; }

    /// <summary>Mean time from a round's start to the first response to a command sent in that round.</summary>
    public required double ProgressMeanMs { get; init; }

    public required double ProgressMaxMs { get; init; }

    public required double Seconds { get; init; }

    /// <summary>The failure in one line, or null.</summary>
    public string? Failure { get; init; }
}
