namespace HotStuff.Cluster;

/// <summary>What the operator of a replica that started without data can do.</summary>
internal static class BlankAdvice
{
    public const string Manual = "\"A replica has no data\" in docs/operate/troubleshooting.md";

    public static string For(bool mayFound) => "check the data directory, start the other replicas, or restore the chain if it is lost"
        + (mayFound ? "; only if the chain is new, run 'hotstuff pbm hotstuff found'" : "")
        + $"; see {Manual}";
}
