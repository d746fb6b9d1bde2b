namespace HotStuff.Benchmarks;

/// <summary>The arguments of <c>compare</c>, such as <c>--rounds 5</c>.</summary>
internal sealed record ComparisonOptions
{
    /// <summary>The <c>hotstuff</c> executable.</summary>
    public string Tool { get; init; } = "hotstuff";

    /// <summary>The folder to which samples/Auctions was published.</summary>
    public string Service { get; init; } = ".";

    /// <summary>The folder to which samples/Settlement was published.</summary>
    public string Settlement { get; init; } = ".";

    /// <summary>The executable of etcd; empty to measure without it.</summary>
    public string Etcd { get; init; } = "";

    /// <summary>Which of start, service, settlement, engine, distant, store and rows to measure, separated by commas.</summary>
    public string Parts { get; init; } = "start,service,settlement,engine,distant,store,rows";

    public int Rounds { get; init; } = 3;

    /// <summary>The duration of the sustained load, in seconds.</summary>
    public int Sustain { get; init; } = 120;

    /// <summary>The first of 600 ports.</summary>
    public int Ports { get; init; } = 19000;

    /// <summary>The files that get the table, separated by commas.</summary>
    public string Markdown { get; init; } = "";
}
