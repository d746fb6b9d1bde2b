using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Mutations.Tests;

/// <summary>The validators that a story's changes lead through. Member 0 founds the chain alone.</summary>
/// <param name="Name">Names the sizes.</param>
/// <param name="Owners">The member of each replica.</param>
/// <param name="Epochs">The replicas after each change.</param>
internal sealed record Cast(string Name, int[] Owners, int[][] Epochs)
{
    public const int Hostile = 3;

    /// <summary>The second change replaces the replica of member 2.</summary>
    public static Cast Four { get; } = new("1, 4, 4", [0, 1, 2, Hostile, 2], [[0, 1, 2, 3], [0, 1, 3, 4]]);

    /// <summary>Where member 2 has no validator, it is an observer. Where it has two, they act together.</summary>
    public static Cast[] Others { get; } =
    [
        new("1, 2, 4", [0, Hostile, 1, 2], [[0, 1], [0, 1, 2, 3]]),
        new("1, 3, 4", [0, 1, Hostile, 2], [[0, 1, 2], [0, 1, 2, 3]]),
        new("1, 4, 3", [0, 1, 2, Hostile], [[0, 1, 2, 3], [0, 1, 3]]),
        new("1, 4, 5", [0, 1, 2, Hostile, 2], [[0, 1, 2, 3], [0, 1, 2, 3, 4]]),
    ];

    public int OwnerOf(ReplicaId replica) => Owners[replica.Index];

    /// <summary>A member's validators in the latest epoch, or else its first replica.</summary>
    public List<ReplicaId> ReplicasOf(int member, EpochChain epochs) =>
        [.. epochs.Latest.Committee.Validators.Where(one => OwnerOf(one) == member).DefaultIfEmpty(new(Array.IndexOf(Owners, member)))];

    /// <summary>Whether these members and the hostile one are a quorum of the latest epoch.</summary>
    public bool IsQuorum(int[] members, EpochChain epochs) =>
        epochs.Latest.Committee.Validators.Select(OwnerOf).Count(owner => owner == Hostile || members.Contains(owner)) >= epochs.Latest.Committee.Quorum;

    /// <summary>The position in <see cref="Epochs"/> of the change after this epoch.</summary>
    public int NextChange(EpochConfiguration epoch) =>
        1 + Array.FindIndex(Epochs, replicas => replicas.SequenceEqual(epoch.Committee.Validators.Select(one => one.Index)));
}
