namespace HotStuff.Consensus;

/// <summary>A voting round within a view.</summary>
internal enum Phase : byte
{
    /// <summary>The only phase of the pipelined variants (paper, algorithm 3).</summary>
    Generic = 0,

    /// <summary>Basic HotStuff, algorithm 2, lines 4-14.</summary>
    Prepare = 1,

    /// <summary>Basic HotStuff, algorithm 2, lines 15-22.</summary>
    PreCommit = 2,

    /// <summary>Basic HotStuff, algorithm 2, lines 23-29.</summary>
    Commit = 3,

    /// <summary>Marks a <see cref="StatusCertificate"/>; never voted in.</summary>
    Status = 4,
}

/// <summary>A view and phase, ordered by view first. Replicas vote once per step.</summary>
internal readonly record struct Step(View View, Phase Phase) : IComparable<Step>
{
    /// <summary>The least step after this one.</summary>
    public Step Next => this with { Phase = Phase + 1 };

    public int CompareTo(Step other) => View == other.View ? (int)Phase - (int)other.Phase : View.CompareTo(other.View);

    /// <summary>Earlier than.</summary>
    public static bool operator <(Step left, Step right) => left.CompareTo(right) < 0;

    /// <summary>Later than.</summary>
    public static bool operator >(Step left, Step right) => left.CompareTo(right) > 0;

    /// <summary>Earlier than or the same.</summary>
    public static bool operator <=(Step left, Step right) => left.CompareTo(right) <= 0;

    /// <summary>Later than or the same.</summary>
    public static bool operator >=(Step left, Step right) => left.CompareTo(right) >= 0;

    public override string ToString() => Phase == Phase.Generic ? $"{View}" : $"{View} {Phase}";
}

/// <summary>Signed content of a vote.</summary>
internal readonly record struct VoteStatement(Epoch Epoch, View View, BlockId Block, Phase Phase)
{
    /// <summary>View and phase.</summary>
    public Step Step => new(View, Phase);

    public override string ToString() => $"{View} {Block}{(Phase == Phase.Generic ? "" : $" {Phase}")}";
}

/// <summary>Signed content of a complaint.</summary>
internal readonly record struct ComplaintStatement(Epoch Epoch, View View)
{
    public override string ToString() => View.ToString();
}

/// <summary>QC: a quorum's votes for one block in one step.</summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Signature">Combined signature of n-f replicas.</param>
internal sealed record QuorumCertificate(VoteStatement Statement, Signature Signature)
{
    /// <summary>The votes' view.</summary>
    public View View => Statement.View;

    /// <summary>The votes' step.</summary>
    public Step Step => Statement.Step;

    /// <summary>Certified block.</summary>
    public BlockId Block => Statement.Block;

    public override string ToString() => $"QC({Statement})";
}

/// <summary>TC: a quorum's complaints about one view.</summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Signature">Combined signature of n-f replicas.</param>
internal sealed record TimeoutCertificate(ComplaintStatement Statement, Signature Signature)
{
    /// <summary>Abandoned view.</summary>
    public View View => Statement.View;

    public override string ToString() => $"TC({Statement})";
}
