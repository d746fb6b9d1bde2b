namespace HotStuff.Simulation;

/// <summary>Registry of Byzantine behaviours.</summary>
internal static class Behaviours
{
    private const string MixedName = "mixed";
    private const string SlowName = "slow-leader";

    private static readonly Dictionary<string, Func<Notebook, Random, IBehaviour>> Single = new(StringComparer.Ordinal)
    {
        ["silent-leader"] = (notes, random) => new SilentLeader(notes, random),
        ["equivocate"] = (notes, random) => new EquivocatingLeader(notes, random),
        ["double-vote"] = (notes, random) => new DoubleVoter(notes, random),
        ["withhold-votes"] = (notes, random) => new VoteWithholder(notes, random),
        ["withhold-certificates"] = (notes, random) => new CertificateWithholder(notes, random),
        ["spam-complaints"] = (notes, random) => new ComplaintSpammer(notes, random),
        ["forge"] = (notes, random) => new Forger(notes, random),
        ["stale-justify"] = (notes, random) => new StaleProposer(notes, random),
        ["selective"] = (notes, random) => new SelectiveSender(notes, random),
        [SlowName] = (notes, random) => new SlowLeader(notes, random),
        ["fork-tail"] = (notes, random) => new TailForker(notes, random),
        ["rewrite-commands"] = (notes, random) => new CommandRewriter(notes, random),
        ["lie-in-sync"] = (notes, random) => new SyncLiar(notes, random),
        ["flood"] = (notes, random) => new Flooder(notes, random),
        ["replay"] = (notes, random) => new Replayer(notes, random),
        [WrongClock.Name] = (notes, random) => new WrongClock(notes, random),
    };

    /// <summary>All behaviour names.</summary>
    public static IReadOnlyList<string> Names { get; } =
        [.. Single.Keys, MixedName, Improviser.Name, SelectivelyLateLeader.ToNext, SelectivelyLateLeader.ToOne];

    /// <summary>The behaviours that do not delay effects with <see cref="DelayedEffect"/>.</summary>
    public static IReadOnlyList<string> WithoutDelays { get; } = [.. Single.Keys.Where(name => name != SlowName), Improviser.Name];

    /// <summary>The leaders that only send late.</summary>
    internal static IReadOnlyList<string> Late { get; } = [SlowName, SelectivelyLateLeader.ToNext, SelectivelyLateLeader.ToOne];

    /// <summary>The choices of <c>--misbehave</c>.</summary>
    internal static IReadOnlyList<string> OfNodes { get; } = [.. WithoutDelays, .. Late];

    /// <summary>Creates one of <see cref="Names"/>.</summary>
    public static IBehaviour Create(string name, int seed)
    {
        var notes = new Notebook();
        var random = new Random(seed);
        if (name == Improviser.Name)
            return new Improviser(notes, random);
        if (name is SelectivelyLateLeader.ToNext or SelectivelyLateLeader.ToOne)
            return new SelectivelyLateLeader(notes, random, toNext: name == SelectivelyLateLeader.ToNext);
        if (name == MixedName)
            return new Mixed(notes, random, [.. Single.Values.Select(create => create(notes, random))]);
        return Single.TryGetValue(name, out var single)
            ? single(notes, random)
            : throw new ArgumentException($"no such behaviour: {name}", nameof(name));
    }
}
