using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Derives a view's leader deterministically from the certificate that opens it.</summary>
internal interface ILeaderElection
{
    /// <summary>Name in genesis file and command line.</summary>
    string Name { get; }

    /// <summary>Leader of the view opened by the QC of <paramref name="tip"/>.</summary>
    ReplicaId LeaderAfter(Block tip);

    /// <summary>Leader of a view opened by a TC. Also collects complaints about preceding views.</summary>
    ReplicaId LeaderAfterTimeout(View view);

    /// <summary>Exclusions that a new block must state, sorted by replica.</summary>
    ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view);

    /// <summary>Whether a TC lets the deputy replace the regular leader although the previous view was certified.</summary>
    bool AllowsTakeover => false;

    /// <summary>
    /// Exclusions for elections that consider more than skipped views. <paramref name="parentFinished"/> means that the new block's justify
    /// is of the last phase.
    /// </summary>
    ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view, ReplicaId proposer, bool parentFinished) =>
        ExclusionsAfter(parent, view);
}

/// <summary>Replica v mod n leads view v.</summary>
internal sealed class RoundRobin(Committee committee) : ILeaderElection
{
    public string Name => ElectionName;

    internal const string ElectionName = "round-robin";

    /// <summary>The leader of <paramref name="view"/>, whether a QC or a TC opens it.</summary>
    public ReplicaId LeaderOf(View view) => committee.ValidatorAt((int)(view.Number % committee.Size));

    public ReplicaId LeaderAfter(Block tip) => LeaderOf(tip.View.Next);

    public ReplicaId LeaderAfterTimeout(View view) => LeaderOf(view);

    public ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view) => [];
}

/// <summary>Registry of leader elections.</summary>
internal static class LeaderElections
{
    /// <summary>Default election for new chains.</summary>
    public const string Default = "shuffled";

    private static readonly Dictionary<string, Func<Committee, ILeaderElection>> ByName = new(StringComparer.Ordinal)
    {
        [RoundRobin.ElectionName] = committee => new RoundRobin(committee),
        ["reputation"] = committee => new Reputation(committee),
        ["shuffled"] = committee => new Shuffled(committee),
    };

    /// <summary>
    /// A protocol's default election. The one-round protocol needs a unique leader per view, so that two blocks prove equivocation.
    /// </summary>
    public static string DefaultOf(string protocol) =>
        ProtocolRules.ResilienceOf(protocol) == Resilience.OneFifth ? RoundRobin.ElectionName : Default;

    /// <summary>The names that <see cref="Create"/> knows.</summary>
    public static IReadOnlyCollection<string> Names => ByName.Keys;

    /// <summary>Creates the named election; null if unknown.</summary>
    public static ILeaderElection? Create(string name, Committee committee) =>
        ByName.TryGetValue(name, out var create) ? create(committee) : null;
}
